package io.millrace.broker.cluster;

import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;

/** The refusal to start beside a broker whose release is too old for a rolling upgrade to this one. Pure. */
public final class UnsupportedRelease {
    private UnsupportedRelease() {}

    /**
     * Returns whether a broker's version is that of such a release. Only this distinguishes 0.4 from 0.5, which has the
     * same formats. Releases 0.1 to 0.4 report {@code 0.1.0-SNAPSHOT}, unless they were packaged with their own number.
     */
    public static boolean hasVersion(String version) {
        return version.matches("0\\.[1-4]\\..*");
    }

    public static Fault fault(Peer other) {
        return Fault.of(
                ErrorCode.UNSUPPORTED_VERSION,
                "broker/" + other.broker(),
                "Broker " + other.broker() + " (" + other.address() + ") runs a release before 0.5, which cannot be in"
                        + " one cluster with this release. Either upgrade all brokers to 0.5 first, one at a time, or"
                        + " stop all brokers, install this release on each, and start them together.");
    }
}
