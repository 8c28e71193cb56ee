package io.millrace.broker.metadata.image;

import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/** Revocations of brokers' certificates. Pure, and the same on every replica. */
public final class CertificateChanges {
    private CertificateChanges() {}

    /** Revokes the certificates of a broker whose validity begins before this time. No revocation is undone. */
    public static Outcome revoke(ClusterImage image, int broker, long sinceMillis) {
        BrokerEntry before = image.brokers().get(broker);
        if (before == null) {
            return new Outcome.Refused(
                    Fault.of(ErrorCode.INVALID_REQUEST, "broker/" + broker, "There is no broker " + broker + "."));
        }
        if (sinceMillis <= before.certificatesSinceMillis()) {
            return new Outcome.Unchanged();
        }
        NavigableMap<Integer, BrokerEntry> next = new TreeMap<>(image.brokers());
        next.put(broker, before.withCertificatesSince(sinceMillis));
        return new Outcome.Changed(
                new ClusterImage(
                        image.clusterId(),
                        image.version() + 1,
                        next,
                        image.shards(),
                        image.topics(),
                        image.slots(),
                        image.nextProducerId(),
                        image.formats(),
                        image.access(),
                        image.namespaces()),
                -1);
    }

    /** Returns the time, by broker, before which the validity of its revoked certificates begins. */
    public static Map<Integer, Long> revoked(ClusterImage image) {
        return image.brokers().values().stream()
                .filter(broker -> broker.certificatesSinceMillis() > 0)
                .collect(Collectors.toMap(BrokerEntry::id, BrokerEntry::certificatesSinceMillis));
    }
}
