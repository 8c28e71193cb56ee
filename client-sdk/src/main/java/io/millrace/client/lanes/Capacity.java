package io.millrace.client.lanes;

/**
 * How many records a subscription keeps in memory. Half of the capacity is reserved for the partitions in equal parts,
 * and the rest is shared. So a partition whose records do not finish leaves room for the others.
 *
 * @param maxBytes reading pauses at this size; the records that were read last may exceed it
 * @param topicPartitions the partitions of all topics. A group can assign any of them later, so each has its reserve
 */
public record Capacity(int maxRecords, long maxBytes, int topicPartitions) {
    /**
     * Returns how many more records a partition may add. It is 0 until a quarter of what the partition can have is free,
     * because reading few records at a time is expensive.
     */
    public int room(Held own, Held all, int assignedPartitions) {
        int partitions = Math.max(topicPartitions, assignedPartitions);
        int reserve = Math.max(1, maxRecords / 2 / partitions);
        long shared = Math.max(maxRecords - (long) reserve * (partitions - 1), (maxRecords + 1) / 2) - all.records;
        int reserved = reserve - own.records;
        if (partitions > maxRecords / 2) {
            reserved = Math.min(reserved, maxRecords - all.records); // The reserves add up to more than a half.
        }
        long room = Math.max(shared, reserved);
        long reserveBytes = maxBytes / 2 / partitions;
        long limitBytes = own.bytes <= reserveBytes ? 2 * maxBytes : maxBytes - reserveBytes * (partitions - 1);
        return all.bytes < limitBytes && room > 0 && 3 * room >= own.records ? (int) room : 0;
    }
}
