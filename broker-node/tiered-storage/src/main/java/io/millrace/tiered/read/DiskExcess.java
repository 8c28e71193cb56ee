package io.millrace.tiered.read;

import io.millrace.broker.leader.LeaderClient;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.DiskExcessRequest;
import io.millrace.internal.v1.DiskExcessResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import java.time.Duration;
import java.util.function.IntPredicate;
import java.util.function.LongSupplier;

/** Finds out how many bytes a broker has to free because its disk is nearly full. Thread safe. */
public record DiskExcess(LeaderClient leaders, IntPredicate isReachable, LongSupplier nanos) {
    private static final int FULL_PERCENT = 85;
    private static final Duration TIMEOUT = Duration.ofSeconds(2);

    /**
     * Answers for this broker's disk.
     *
     * @param reserveBytes the free space below which appends are refused. Eviction begins well before that
     */
    public void register(LongSupplier totalBytes, LongSupplier usableBytes, long reserveBytes) {
        leaders.handlers().register(PeerServiceGrpc.getDiskExcessMethod(), (request, deadline) -> {
            long keptFree = Math.max(totalBytes.getAsLong() / 100 * (100 - FULL_PERCENT), 2 * reserveBytes);
            return DiskExcessResponse.newBuilder()
                    .setBytes(Math.max(0, keptFree - usableBytes.getAsLong()))
                    .build();
        });
    }

    /** Returns 0 if the disk has room, or if the broker does not respond. Blocks. */
    public long of(int broker) {
        if (!isReachable.test(broker)) {
            return 0;
        }
        try {
            return leaders.callBroker(
                            broker,
                            PeerServiceGrpc.getDiskExcessMethod(),
                            DiskExcessRequest.getDefaultInstance(),
                            nanos.getAsLong() + TIMEOUT.toNanos())
                    .getBytes();
        } catch (FaultException e) {
            return 0;
        }
    }
}
