package io.millrace.broker.fetch;

import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.replication.PartitionStatus;
import io.millrace.replication.ReadBatches;
import io.millrace.replication.extent.BlockPendingException;
import io.millrace.replication.shard.Shard;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.BooleanSupplier;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * Reads the parts of a query until the response is full, which is when a batch does not fit. The remaining parts get only
 * their status, from memory. Thread safe; no method blocks.
 *
 * @param allowedBytes the memory for the records. The first batch may exceed the query's limits, but not this one
 * @param isAbandoned whether the answer is not needed any more; nothing is read then
 */
record QueryReader(
        Fetches fetches, PartChecks checks, FetchQuery query, int allowedBytes, BooleanSupplier isAbandoned) {

    /** Maximum number of parts of a query that an event loop checks and reads. */
    static final int MAX_LOOP_PARTS = 128;

    /** Maximum number of bytes that an event loop reads for a query. */
    static final int MAX_LOOP_BYTES = 64 << 10;

    /**
     * Reads on this thread if the records are few and in memory, else on a reader thread.
     *
     * @param respond runs on the thread of the read. That is a reader thread if the result has a fault or a gap
     */
    <T> CompletableFuture<T> read(Function<FetchResult, T> respond) {
        FetchResult result = query.parts().size() <= MAX_LOOP_PARTS ? readParts(false) : null;
        return result != null
                ? CompletableFuture.completedFuture(result).thenApply(respond)
                : CompletableFuture.supplyAsync(
                        () -> respond.apply(Objects.requireNonNull(readParts(true))), fetches.executor);
    }

    /** Returns null if it may not block, and memory does not have the whole answer. */
    private @Nullable FetchResult readParts(boolean mayBlock) {
        if (isAbandoned.getAsBoolean()) {
            return new FetchResult(query.parts(), List.of(), 0, 0);
        }
        long begun = fetches.nanos.getAsLong();
        FetchAnswer[] answers = new FetchAnswer[query.parts().size()];
        int limit = Math.min(query.maxBytes(), allowedBytes);
        int bytes = 0;
        int served = answers.length;
        for (int i = 0; i < answers.length; i++) {
            FetchQuery.Part part = query.parts().get(i);
            PartitionStatus status = null;
            try {
                Place place = checks.place(part);
                status = i >= served
                        ? checks.unreadStatus(part, place, mayBlock)
                        : mayBlock ? checks.checkedStatus(part, place) : checks.statusInMemory(part, place);
                if (status == null) {
                    return null;
                }
                if (i >= served || part.offset() >= query.isolation().end(status)) {
                    answers[i] = FetchAnswer.Records.none(i, status, part.offset());
                    continue;
                }
                ReadBatches read = readPart(part, place, Math.min(limit - bytes, part.maxBytes()), bytes, mayBlock);
                if (read == null) {
                    return null;
                }
                if (bytes == 0 && read.withheldBytes() > 0) {
                    return new FetchResult(query.parts(), List.of(), read.withheldBytes(), 0);
                }
                bytes += read.batches().remaining();
                if (read.withheldBytes() > 0) {
                    served = i;
                } else if (bytes >= limit) {
                    served = i + 1;
                }
                answers[i] = new FetchAnswer.Records(
                        i, read.status(), trimmed(read.batches()), read.nextOffset(), read.aborted());
            } catch (FaultException e) {
                if (!mayBlock) {
                    return null;
                }
                BlockPendingException block = BlockPendingException.of(e);
                answers[i] = block == null || block.isOutage() || status == null
                        ? new FetchAnswer.Failed(i, named(e.fault(), part), status)
                        : FetchAnswer.Records.none(i, status, part.offset());
            }
        }
        if (bytes > 0) {
            fetches.listener.read(bytes, fetches.nanos.getAsLong() - begun);
        }
        return new FetchResult(query.parts(), List.of(answers), 0, served);
    }

    /**
     * Returns null if it may not block, and memory does not have the records.
     *
     * @param usedBytes the size of the records that the response has already
     */
    private @Nullable ReadBatches readPart(
            FetchQuery.Part part, Place place, int room, int usedBytes, boolean mayBlock) {
        Shard shard = place.shard();
        if (!mayBlock) {
            ReadBatches read =
                    shard.readInMemory(place.id(), part.offset(), room, MAX_LOOP_BYTES - usedBytes, query.isolation());
            return read == null || read.withheldBytes() > 0 ? null : read;
        }
        ReadBatches read = shard.readWithin(place.id(), part.offset(), room, query.isolation());
        return usedBytes == 0 && read.withheldBytes() > 0 && read.withheldBytes() <= allowedBytes
                ? shard.read(place.id(), part.offset(), read.withheldBytes(), query.isolation())
                : read;
    }

    /** Copies batches that fill less than half of their buffer, because only their own size is charged. */
    private static ByteBuffer trimmed(ByteBuffer batches) {
        return batches.remaining() >= batches.capacity() / 2
                ? batches
                : ByteBuffer.allocate(batches.remaining()).put(batches).flip();
    }

    /** Replaces the partition id in a shard's fault by the partition's name. */
    private static Fault named(Fault fault, FetchQuery.Part part) {
        return fault.resource().isEmpty() || !fault.resource().startsWith("topic/")
                ? new Fault(
                        fault.code(),
                        fault.message(),
                        Topic.resource(part.topic(), part.partition()),
                        fault.effect(),
                        fault.detail())
                : fault;
    }
}
