package io.millrace.storage;

/**
 * The column families of a shard's index. The name of a family never changes. An index with an unknown family is
 * rejected as a newer format. Keys sort as unsigned bytes. The layer that writes the rows defines their layout;
 * {@link PartitionIndex} documents {@link #EXTENTS} and {@link #FILES}.
 */
public enum Family {
    /** Applied mark, shard-wide counters, format version. */
    META("meta"),
    /** (partition, base offset) → location of the batches. */
    EXTENTS("extents"),
    /** Segment file → live bytes. */
    FILES("files"),
    /** Raft index → location of the payload of the entry, while another replica may request it. */
    FRAMES("frames"),
    /** (partition, leader epoch) → first offset. */
    EPOCHS("epochs"),
    /** Partition handle → id, bounds, counters, configuration. */
    PARTITIONS("partitions"),
    /** (partition, producer id) → epoch and the last batches. */
    PRODUCERS("producers"),
    /** (partition, group) → position. */
    POSITIONS("positions"),
    /** Group and coordinator rows of this shard's slots; metadata rows in the metadata shard. */
    COORDINATOR("coordinator"),
    /** State of the work queues per partition. */
    QUEUE("queue"),
    /** Due times: reserved. */
    DUE("due"),
    /** Message IDs within the deduplication window of each partition. */
    IDS("ids"),
    /** (partition, producer id) → open transaction and fence; first offsets of the open transactions. */
    OPEN("open"),
    /** (partition, marker offset) → aborted transaction. */
    ABORTED("aborted");

    private final String columnFamily;

    Family(String columnFamily) {
        this.columnFamily = columnFamily;
    }

    public String columnFamily() {
        return columnFamily;
    }
}
