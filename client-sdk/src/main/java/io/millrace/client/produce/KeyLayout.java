package io.millrace.client.produce;

import io.millrace.client.cluster.TopicImage;
import io.millrace.record.KeyHash;
import io.millrace.record.RecordHeader;
import io.millrace.record.ReservedHeaders;
import io.millrace.v1.Placement;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The partitions among which a producer routes the records of a topic. It outlasts newer metadata until {@link Rerouter}
 * replaces it, so that no record overtakes an earlier one in another partition. Thread safe.
 */
final class KeyLayout {
    private final TopicImage image;
    private volatile boolean isRefused;
    private volatile boolean isReplaced;

    KeyLayout(TopicImage image) {
        this.image = image;
    }

    int partitionCount() {
        return image.partitionCount();
    }

    /** Returns whether this metadata routes all keys in the same way. */
    boolean matches(TopicImage other) {
        return other.partitionCount() == image.partitionCount() && other.id().equals(image.id());
    }

    /** Returns whether keys have also moved between the partitions that an earlier layout of this topic had. */
    boolean mixesKeysOf(KeyLayout earlier) {
        return image.id().equals(earlier.image.id())
                && image.placement() == Placement.MODULO
                && !KeyHash.moduloSplits(earlier.partitionCount(), partitionCount());
    }

    /** Returns the partition of a record by its key or its message id; -1: any. */
    int partitionOf(byte @Nullable [] key, List<RecordHeader> headers) {
        // Messages with the same id and no key must go to the same partition, to detect the duplicate.
        byte[] chooser = key == null && !headers.isEmpty() ? ReservedHeaders.messageId(headers) : key;
        return chooser == null ? -1 : image.partitionOf(chooser);
    }

    /** Notes that a partition has been split since. */
    void refuse() {
        isRefused = true;
    }

    boolean isRefused() {
        return isRefused;
    }

    /** Makes the queues reject further records that were routed by this layout. */
    void replace() {
        isReplaced = true;
    }

    boolean isReplaced() {
        return isReplaced;
    }
}
