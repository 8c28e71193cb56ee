package io.millrace.broker.fetch;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.replication.PartitionStatus;
import io.millrace.replication.PartitionWatch;
import io.millrace.replication.ReadBatches;
import io.millrace.replication.state.Position;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * One query of a consumer, from the request to the answer, in two phases. <em>Waiting</em> holds no memory. The session
 * watches its partitions, and notifies once that it is readable. That is when about {@code minBytes} are available, a
 * part has an error, or the time is over. <em>Reading</em> reads the records, when the front-end has memory for the
 * answer.
 *
 * <p>Thread safe. Watches call on apply threads, which only pass the work to the executor.
 */
public final class FetchSession {
    /** Maximum time for which the search for an unknown group may block a reader's thread. */
    private static final long GROUP_NANOS = TimeUnit.SECONDS.toNanos(1);

    private final Fetches fetches;
    private final Caller caller;
    private final FetchQuery query;
    private final AtomicBoolean isReadable = new AtomicBoolean();
    private final AtomicBoolean isChecking = new AtomicBoolean();
    private final Object lock = new Object();
    private volatile boolean isAbandoned;

    /** Null before the start. */
    private volatile @Nullable Runnable onReadable;

    @GuardedBy("lock")
    private final List<PartitionWatch> watches = new ArrayList<>();

    @GuardedBy("lock")
    private @Nullable ScheduledFuture<?> timer;

    @GuardedBy("lock")
    private boolean isClosed;

    FetchSession(Fetches fetches, Caller caller, FetchQuery query) {
        this.fetches = fetches;
        this.caller = caller;
        this.query = query;
    }

    /**
     * Starts the wait; called once. {@code whenReadable} runs once, on the executor or on this thread, perhaps before
     * this returns. It does not run if the session was abandoned before. Does not block: if a group may have to be
     * found at another broker, the wait starts on the executor.
     */
    public void start(Runnable whenReadable) {
        onReadable = whenReadable;
        fetches.waiting.add(this);
        if (isAbandoned) {
            fetches.waiting.remove(this);
        } else if (query.parts().stream().anyMatch(part -> part.fence() != null)) {
            fetches.executor.execute(this::begin);
        } else {
            begin();
        }
    }

    private void begin() {
        if (fetches.isStopping || query.waitNanos() <= 0 || hasEnough()) {
            endWait();
            return;
        }
        watchAll();
        synchronized (lock) {
            if (!isClosed) {
                timer = fetches.timers.schedule(
                        () -> fetches.executor.execute(this::endWait), query.waitNanos(), TimeUnit.NANOSECONDS);
            }
        }
        // Check again, since no watch reported records that arrived after the first check and before the watch.
        check();
    }

    private void watchAll() {
        for (FetchQuery.Part part : query.parts()) {
            try {
                Place place = place(part);
                PartitionWatch watch = place.shard().watch(place.id(), this::advanced);
                if (!keep(watch)) {
                    watch.close();
                    return;
                }
            } catch (FaultException e) {
                // The next read returns the part's fault.
                endWait();
                return;
            }
        }
    }

    private boolean keep(PartitionWatch watch) {
        synchronized (lock) {
            if (!isClosed) {
                watches.add(watch);
            }
            return !isClosed;
        }
    }

    private void advanced() {
        if (!isReadable.get() && isChecking.compareAndSet(false, true)) {
            fetches.executor.execute(this::check);
        }
    }

    private void check() {
        // Clear the flag first, so that records that arrive during the check cause another one.
        isChecking.set(false);
        if (!isReadable.get() && hasEnough()) {
            endWait();
        }
    }

    /** Ends the wait: the session is readable with the available records. No effect before the start. */
    public void endWait() {
        Runnable receiver = onReadable;
        if (receiver != null && isReadable.compareAndSet(false, true)) {
            close();
            receiver.run();
        }
    }

    /** Ends a session whose answer is not needed any more. */
    public void abandon() {
        isAbandoned = true;
        close();
    }

    private void close() {
        List<PartitionWatch> open;
        synchronized (lock) {
            isClosed = true;
            open = List.copyOf(watches);
            watches.clear();
            if (timer != null) {
                timer.cancel(false);
                timer = null;
            }
        }
        open.forEach(PartitionWatch::close);
        fetches.waiting.remove(this);
    }

    /**
     * Whether enough bytes are available, estimated from the partition's mean record size. It is exact for whether
     * there are any records.
     */
    private boolean hasEnough() {
        long bytes = 0;
        for (FetchQuery.Part part : query.parts()) {
            try {
                PartitionStatus status = checkedStatus(part, place(part));
                long records = status.logEnd() - part.offset();
                if (records > 0) {
                    long perRecord = status.records() == 0 ? 1 : Math.max(1, status.bytes() / status.records());
                    bytes += records * perRecord;
                }
            } catch (FaultException e) {
                return true;
            }
        }
        return bytes > 0 && bytes >= query.minBytes();
    }

    /**
     * Reads the available records now; blocks for the disk. Reads the parts in order until the limit of bytes is
     * reached; the later ones get their status only. Returns nothing if the session was abandoned.
     *
     * @param allowedBytes the memory for the records. The first batch may exceed the query's limits, but not this one
     */
    public FetchResult read(int allowedBytes) {
        if (isAbandoned) {
            return new FetchResult(List.of(), 0);
        }
        long begun = fetches.nanos.getAsLong();
        List<FetchAnswer> answers = new ArrayList<>(query.parts().size());
        int limit = Math.min(query.maxBytes(), allowedBytes);
        int bytes = 0;
        for (int i = 0; i < query.parts().size(); i++) {
            FetchQuery.Part part = query.parts().get(i);
            PartitionStatus status = null;
            try {
                Place place = place(part);
                status = checkedStatus(part, place);
                ReadBatches read = bytes < limit
                        ? place.shard().readWithin(place.id(), part.offset(), Math.min(limit - bytes, part.maxBytes()))
                        : new ReadBatches(ByteBuffer.allocate(0), part.offset(), status);
                if (bytes == 0 && read.withheldBytes() > allowedBytes) {
                    return new FetchResult(List.of(), read.withheldBytes());
                }
                if (bytes == 0 && read.withheldBytes() > 0) {
                    read = place.shard().read(place.id(), part.offset(), read.withheldBytes());
                }
                bytes += read.batches().remaining();
                answers.add(new FetchAnswer.Records(i, read.status(), trimmed(read.batches()), read.nextOffset()));
            } catch (FaultException e) {
                answers.add(new FetchAnswer.Failed(i, named(e.fault(), part), status));
            }
        }
        if (bytes > 0) {
            fetches.listener.read(bytes, fetches.nanos.getAsLong() - begun);
        }
        return new FetchResult(answers, 0);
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

    private Place place(FetchQuery.Part part) {
        Place place = fetches.partitions.place(caller, part.topicId(), part.topic(), part.partition());
        caller.requireTopic(Operation.READ, place.topic().name());
        if (part.fence() != null) {
            caller.require(Operation.READ, Resource.group(part.fence().group()));
        }
        return place;
    }

    private PartitionStatus checkedStatus(FetchQuery.Part part, Place place) {
        PartitionStatus status = place.status();
        FetchQuery.Fence fence = part.fence();
        if (fence != null) {
            checkFence(place, fence);
        }
        if (part.offset() < status.logStart() || part.offset() > status.logEnd()) {
            throw OffsetRange.fault(place, part.offset(), status).asException();
        }
        return status;
    }

    private void checkFence(Place place, FetchQuery.Fence fence) {
        UUID group = fetches.groups.id(caller.qualify(fence.group()), fetches.nanos.getAsLong() + GROUP_NANOS);
        Position position = place.shard().groups().position(place.id(), group);
        if (position == null) {
            fetches.groups.forget(caller.qualify(fence.group()));
            throw Faults.failed(
                    ErrorCode.POSITION_NOT_READY,
                    place.resource(),
                    "The group " + fence.group() + " has not claimed this partition.");
        }
        if (position.ownerEpoch() != fence.ownerEpoch()) {
            throw Faults.failed(
                    ErrorCode.FENCED,
                    place.resource(),
                    "This consumer is fenced: the partition has been claimed with owner epoch "
                            + position.ownerEpoch() + " in group " + fence.group()
                            + ", but this consumer has epoch " + fence.ownerEpoch() + ".",
                    new Fault.Owner(
                            position.ownerEpoch(),
                            position.owner() == null
                                    ? ""
                                    : position.owner().toString().replace("-", "")));
        }
    }
}
