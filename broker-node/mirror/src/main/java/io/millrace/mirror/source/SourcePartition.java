package io.millrace.mirror.source;

import org.jspecify.annotations.Nullable;

/** A partition, by the name that its topic has at the source. */
public record SourcePartition(String topic, int number) {
    /**
     * By default, the partitions of topics such as t1 and t2 have overlapping runs of hash codes. Building an immutable
     * map of them then takes quadratic time.
     */
    @Override
    public int hashCode() {
        return (topic.hashCode() * 1_000_003 + number) * 0x9E3779B9;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof SourcePartition that && number == that.number && topic.equals(that.topic);
    }

    @Override
    public String toString() {
        return topic + "/" + number;
    }
}
