package io.millrace.broker.metadata.routing;

import com.google.protobuf.ByteString;
import io.millrace.replication.state.EntryHeader;
import io.millrace.replication.state.EntryResult;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.codec.HeaderCodec;
import io.millrace.replication.write.WriteRequest;
import io.millrace.storage.Extent;
import io.millrace.storage.ShardLog;
import io.millrace.testing.Simulation;
import java.lang.reflect.InvocationHandler;
import java.lang.reflect.Proxy;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;

/** The committed entries of a shard, and its leader. It replaces Raft: only the current leader can commit. */
public final class SimulatedShard {
    private final Simulation simulation;
    private final int id;
    private final Observer observer;
    private final List<Entry> entries = new ArrayList<>();
    private @Nullable SimulatedReplica leader;
    private long term;
    private WriteFaults faults = WriteFaults.NONE;

    /** The percentages of writes that are refused, of entries with an unknown outcome, and of slow entries. */
    public record WriteFaults(int refused, int unknown, int slow) {
        public static final WriteFaults NONE = new WriteFaults(0, 0, 0);
    }

    record Entry(long term, long commitNanos, ByteString header, ByteBuffer payload) {}

    /** Follows the writes of a shard, for the checks of a model. */
    public interface Observer {
        /** An entry is committed and applied at the leader. Its requests are not answered yet. */
        void committed(EntryHeader header, ByteBuffer payload, EntryResult result);

        /** The current leader has received a request. */
        default void submitted(WriteRequest request) {}

        /** Whether a full write queue may refuse a request. */
        default boolean mayRefuse(WriteRequest request) {
            return true;
        }

        /** A request fails before it is proposed. */
        default void refused(WriteRequest request) {}

        /** The requests of an entry fail with an unknown outcome, although the term continues. */
        default void outcomeLost() {}

        /** The term has ended. Its requests that are not committed never will be. */
        default void termEnded() {}
    }

    public SimulatedShard(Simulation simulation, int id, Observer observer) {
        this.simulation = simulation;
        this.id = id;
        this.observer = observer;
    }

    public int id() {
        return id;
    }

    Observer observer() {
        return observer;
    }

    /** Commits an entry before the first election. */
    public void initialize(List<ShardCommand<?>> commands) {
        long timeMicros = simulation.instant().toEpochMilli() * 1_000;
        append(HeaderCodec.encode(new EntryHeader(timeMicros, List.of(), commands)), ByteBuffer.allocate(0));
    }

    WriteFaults faults() {
        return faults;
    }

    public void inject(WriteFaults next) {
        faults = next;
    }

    public long term() {
        return term;
    }

    /** Returns the replica that can commit, or null during an election. */
    public @Nullable SimulatedReplica leader() {
        return leader;
    }

    /** Ends the term. The leader does not learn of that yet, and its last entry may or may not be committed. */
    public void depose() {
        if (leader != null && simulation.chance(50)) {
            leader.commit();
        }
        leader = null;
        term++;
        observer.termEnded();
    }

    /** Gives the term its leader. The previous term must have been {@link #depose ended}. */
    public void elect(SimulatedReplica next) {
        leader = next;
        next.lead(term);
    }

    void append(byte[] header, ByteBuffer payload) {
        entries.add(new Entry(term, simulation.nanos(), ByteString.copyFrom(header), payload));
    }

    int lastIndex() {
        return entries.size();
    }

    Entry entry(int index) {
        return entries.get(index - 1);
    }

    /** Returns the payloads as a read-only shard log. Each entry is a file, whose number is the entry's index. */
    ShardLog payloads(Runnable onRead) {
        return (ShardLog) Proxy.newProxyInstance(
                ShardLog.class.getClassLoader(),
                new Class<?>[] {ShardLog.class},
                (proxy, method, arguments) -> switch (method.getName()) {
                    case "segmentBytes" -> 1L << 20;
                    case "damaged" -> false;
                    case "lend", "flushUninterruptibly" -> null;
                    case "readAll", "isInMemory" -> InvocationHandler.invokeDefault(proxy, method, arguments);
                    case "read" -> {
                        onRead.run();
                        yield read((Extent) arguments[0], (int) arguments[1], (ByteBuffer) arguments[2]);
                    }
                    default -> throw new UnsupportedOperationException(method.getName());
                });
    }

    private ByteBuffer read(Extent extent, int offset, ByteBuffer target) {
        return target.put(entry(extent.file()).payload().slice(extent.position() + offset, target.remaining()));
    }

    @Override
    public String toString() {
        return "shard " + id;
    }
}
