package io.millrace.client.transport;

/** Converts constants of the protocol to those of the API, which have the same names. */
public final class SameName {
    private SameName() {}

    /**
     * Returns the constant that is named as the one of the protocol.
     *
     * @param other the result if there is none: a newer broker may send values that this client does not know
     */
    public static <E extends Enum<E>> E of(Enum<?> wire, E[] all, E other) {
        for (E each : all) {
            if (each.name().equals(wire.name())) {
                return each;
            }
        }
        return other;
    }
}
