package io.millrace.member;

/** A partition, identified by topic name and number. */
public record PartitionId(String topic, int partition) {
    @Override
    public String toString() {
        return "topic/" + topic + "/" + partition;
    }
}
