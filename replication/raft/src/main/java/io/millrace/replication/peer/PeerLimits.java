package io.millrace.replication.peer;

/**
 * The limits of a broker's peer streams.
 *
 * @param threads that serve the sockets
 * @param payloadBytes the largest payload that is sent or accepted
 * @param pushedBytes received pushes, of all peers together, that the listener has not closed yet; above this
 *     limit, sockets are not read
 * @param pulledBytes the same for answers to pulls. The limits are separate, so that a pull can complete while
 *     pushes are held
 * @param queuedPushes pushes that wait to be sent to one peer
 * @param queuedBytes payload bytes of those pushes
 * @param pulls in progress to one peer
 * @param answers to one peer's pulls that are read or sent concurrently
 * @param answerBytes of those answers; a single larger one is still sent
 * @param waitingPulls of one peer that wait for their answer
 */
public record PeerLimits(
        int threads,
        int payloadBytes,
        long pushedBytes,
        long pulledBytes,
        int queuedPushes,
        long queuedBytes,
        int pulls,
        int answers,
        long answerBytes,
        int waitingPulls) {

    private static final int MIB = 1 << 20;

    public PeerLimits {
        atLeastOne("threads", threads);
        atLeastOne("payloadBytes", payloadBytes);
        atLeastOne("queuedPushes", queuedPushes);
        atLeastOne("pulls", pulls);
        atLeastOne("answers", answers);
        atLeastOne("answerBytes", answerBytes);
        atLeastOne("waitingPulls", waitingPulls);
        if (Math.min(pushedBytes, Math.min(pulledBytes, queuedBytes)) < payloadBytes) {
            throw new IllegalArgumentException(
                    "a buffer limit is below the maximum payload size of " + payloadBytes + " bytes");
        }
    }

    private static void atLeastOne(String name, long value) {
        if (value < 1) {
            throw new IllegalArgumentException("invalid value for " + name + ": " + value);
        }
    }

    public static PeerLimits standard() {
        return standard(2);
    }

    public static PeerLimits standard(int threads) {
        return new PeerLimits(threads, 144 * MIB, 256L * MIB, 208L * MIB, 4_096, 256L * MIB, 256, 4, 64L * MIB, 1_024);
    }
}
