package io.millrace.broker.metadata.topic;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.quota.QuotaEntity;
import io.millrace.broker.metadata.quota.QuotaKind;
import io.millrace.broker.metadata.quota.SharedLimit;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;

/** Checks the partitions that the items of one request add against the limits. One thread uses it. */
final class PartitionLimits {
    private final Topics.Limits limits;

    /** Of the cluster, with those that earlier items will add. */
    private long partitions;

    private final ClusterImage image;

    PartitionLimits(Topics.Limits limits, ClusterImage image) {
        this.limits = limits;
        this.image = image;
        this.partitions = image.topics().partitions();
    }

    /** Throws if a namespace would exceed its share. A quota of partitions replaces the share. */
    void checkShare(Namespace namespace, int more) {
        if (image.hasShares(namespace)
                && image.quotas().limit(QuotaEntity.of(namespace).key(QuotaKind.PARTITIONS)) == null) {
            long others = image.topics().partitions() - image.topics().partitionsOf(namespace);
            new SharedLimit("partitions", limits.allPartitions()).check(namespace, partitions + more - others, others);
        }
    }

    /** Throws if a topic may not have {@code count} partitions, or the cluster not {@code more} than it has. */
    void check(String resource, int count, int more) {
        if (count < 1 || count > limits.maxPartitions()) {
            throw Fault.of(
                            ErrorCode.INVALID_REQUEST,
                            resource,
                            "Invalid partition count " + count + ": a topic must have 1 to " + limits.maxPartitions()
                                    + " partitions (limits.max-partitions-per-topic).",
                            new Fault.LimitHit("limits.max-partitions-per-topic", limits.maxPartitions(), count))
                    .asException();
        }
        long all = partitions + more;
        if (all > limits.allPartitions()) {
            throw Fault.of(
                            ErrorCode.INVALID_REQUEST,
                            resource,
                            "Cannot create " + more + " partition(s): the cluster would have " + all
                                    + ", but limits.partitions allows " + limits.allPartitions()
                                    + ". Delete topics that are no longer used, or raise the limit on all brokers.",
                            new Fault.LimitHit("limits.partitions", limits.allPartitions(), all))
                    .asException();
        }
    }

    /** Counts the partitions of an accepted item against the later ones. */
    void add(int more) {
        partitions += Math.max(0, more);
    }
}
