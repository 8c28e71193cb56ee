package io.millrace.mirror.source;

/** A partition, by the name that its topic has at the source. */
public record SourcePartition(String topic, int number) {
    @Override
    public String toString() {
        return topic + "/" + number;
    }
}
