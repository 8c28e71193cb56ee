package io.millrace.tiered.read;

import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.internal.v1.DiskExcessRequest;
import io.millrace.internal.v1.DiskExcessResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.protocol.Faults;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.function.LongSupplier;

/** Finds out how many bytes a broker has to free because its disk is nearly full, or can take in a recall. Thread safe. */
public record DiskExcess(Router router) {
    private static final int FULL_PERCENT = 85;
    /** A recall stops well before evictions begin, so that it does not displace the records of other topics. */
    private static final int RECALL_PERCENT = 80;

    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /**
     * Answers for this broker's disk.
     *
     * @param reserveBytes the free space below which appends are refused. Eviction begins well before that
     */
    public void register(LongSupplier totalBytes, LongSupplier usableBytes, long reserveBytes) {
        router.handlers().register(PeerServiceGrpc.getDiskExcessMethod(), (request, deadline) -> {
            long percent = totalBytes.getAsLong() / 100;
            long usable = usableBytes.getAsLong();
            long keptFree = Math.max(percent * (100 - FULL_PERCENT), 2 * reserveBytes);
            long keptFreeByRecall = Math.max(percent * (100 - RECALL_PERCENT), 3 * reserveBytes);
            return DiskExcessResponse.newBuilder()
                    .setBytes(Math.max(0, keptFree - usable))
                    .setRoomBytes(Math.max(0, usable - keptFreeByRecall))
                    .build();
        });
    }

    /** Returns 0 if the disk has room, or if the broker does not respond. Blocks. */
    public long of(int broker) {
        return query(List.of(broker))
                .getOrDefault(broker, DiskExcessResponse.getDefaultInstance())
                .getBytes();
    }

    /** Returns how many bytes may be recalled to each of some brokers. Throws the reason if these are too few, or unknown. Blocks. */
    long requireRoom(List<Integer> brokers, long neededBytes) {
        Map<Integer, DiskExcessResponse> disks = query(brokers);
        long room = Long.MAX_VALUE;
        for (int broker : brokers) {
            DiskExcessResponse disk = disks.get(broker);
            if (disk == null) {
                throw Faults.unavailable(
                        "broker/" + broker,
                        "Broker " + broker
                                + " does not report its free disk space. Start it, or remove it from the cluster.");
            }
            if (disk.getRoomBytes() < neededBytes) {
                throw Faults.unavailable(
                        "broker/" + broker,
                        "The disk of broker " + broker + " would be over " + RECALL_PERCENT
                                + " % full, or have less than three times storage.disk-reserve free. Free or add disk space.");
            }
            room = Math.min(room, disk.getRoomBytes());
        }
        return room;
    }

    /** Returns the disks of those brokers that respond. */
    private Map<Integer, DiskExcessResponse> query(List<Integer> brokers) {
        return ItemResult.succeeded(router.callBrokers(
                brokers.stream().filter(router::isReachable).toList(),
                PeerServiceGrpc.getDiskExcessMethod(),
                DiskExcessRequest.getDefaultInstance(),
                TIMEOUT));
    }
}
