package io.millrace.amqp.model;

import com.google.protobuf.ByteString;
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
final class SimulatedLog {
    private final Simulation simulation;
    private final List<Entry> entries = new ArrayList<>();
    private @Nullable Replica leader;
    private long term;
    private WriteFaults faults = WriteFaults.NONE;

    /** The percentages of writes that are refused, of entries with an unknown outcome, and of slow entries. */
    record WriteFaults(int refused, int unknown, int slow) {
        static final WriteFaults NONE = new WriteFaults(0, 0, 0);
    }

    record Entry(long term, long commitNanos, ByteString header, ByteBuffer payload) {}

    SimulatedLog(Simulation simulation) {
        this.simulation = simulation;
    }

    WriteFaults faults() {
        return faults;
    }

    void inject(WriteFaults next) {
        faults = next;
    }

    long term() {
        return term;
    }

    @Nullable
    Replica leader() {
        return leader;
    }

    /** Ends the term. The leader does not learn of that yet, and its last entry may or may not be committed. */
    void depose() {
        if (leader != null && simulation.chance(50)) {
            leader.commit();
        }
        leader = null;
        term++;
    }

    void elect(Replica next) {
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
                    case "lend" -> null;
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
}
