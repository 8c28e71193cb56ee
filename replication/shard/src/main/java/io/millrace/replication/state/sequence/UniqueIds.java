package io.millrace.replication.state.sequence;

import io.millrace.record.BatchFilter;
import io.millrace.record.DecodeLimits;
import io.millrace.replication.state.AppendPart;
import io.millrace.replication.state.MessageIds;
import io.millrace.replication.state.NewBatch;
import io.millrace.replication.state.codec.FactsCodec;
import io.millrace.replication.state.row.IdRows;
import io.millrace.replication.state.row.SeenIds;
import io.millrace.storage.Rows;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds messages whose ids were stored before, and removes them from their batch. The index is read before a batch is
 * queued ({@link #look}, by any thread). Ids that were stored since are kept in memory for as long as that takes: those
 * of entries in flight, and of the last applied ones. If a read is older than the ids in memory, it is repeated. Pure.
 * All methods but {@code look} are used by one thread.
 */
public final class UniqueIds {
    /** Maximum number of ids in memory before those of applied entries are discarded. */
    private static final int MAX_IDS_APPLIED = 1 << 15;

    private record Id(int partition, long high, long low) {}

    private record Place(long offset, long timeMicros, long entry) {}

    private record Stored(long entry, List<Id> ids) {}

    private final Map<Id, Place> places = new HashMap<>();
    private final Deque<Stored> entries = new ArrayDeque<>();

    /** The ids of all entries from this one on are in memory. */
    private long from;

    /**
     * What the index contained about the ids of a batch.
     *
     * @param asOf the last entry that the index certainly contained
     */
    public record Look(int partition, MessageIds ids, SeenIds seen, long asOf) {}

    /** Reads the index. Any thread. */
    public static Look look(Rows rows, int partition, MessageIds ids, long asOf) {
        return new Look(partition, ids, IdRows.find(rows, partition, ids), asOf);
    }

    /**
     * A batch without the messages that were stored before.
     *
     * @param batch with the message ids that are stored with it
     * @param repeated for each removed offset of the batch, the offset of the first message with its id. A negative
     *     value is {@code ~} an offset in this batch
     */
    public record Fresh(NewBatch batch, Map<Integer, Long> repeated) {
        /** Returns a batch whose message ids are neither checked nor stored. */
        public static Fresh whole(NewBatch batch) {
            return new Fresh(batch.with(null), Map.of());
        }

        /**
         * Returns where the first messages are if the batch is at this offset. A message that is itself the first one
         * is not a repetition.
         */
        public Map<Integer, Long> repeatedAt(long baseOffset) {
            if (repeated.isEmpty()) {
                return repeated;
            }
            Map<Integer, Long> offsets = new TreeMap<>();
            repeated.forEach((index, first) -> {
                long offset = first < 0 ? baseOffset + ~first : first;
                if (offset != baseOffset + index) {
                    offsets.put(index, offset);
                }
            });
            return offsets;
        }

        public int factsLength() {
            MessageIds ids = batch.ids();
            return ids == null ? 0 : FactsCodec.sizeOf(ids);
        }

        public @Nullable ByteBuffer facts() {
            MessageIds ids = batch.ids();
            return ids == null ? null : FactsCodec.encode(ids);
        }
    }

    /**
     * Removes from a batch the messages that were stored before. A batch that becomes empty is still appended, so that
     * its producer's sequence continues.
     *
     * @param partition its handle
     * @param applied the current index
     */
    public Fresh judge(NewBatch batch, Look look, int partition, Supplier<Rows> applied, long now) {
        MessageIds ids = look.ids();
        // The partition may have arrived from another shard since the look.
        SeenIds seen = look.partition() == partition && look.asOf() + 1 >= from
                ? look.seen()
                : IdRows.find(applied.get(), partition, ids);
        Map<Integer, Long> repeated = new TreeMap<>();
        Map<Id, Integer> own = new HashMap<>();
        for (int i = 0; i < ids.count(); i++) {
            if (ids.has(i)) {
                Id id = new Id(partition, ids.high(i), ids.low(i));
                Integer before = own.putIfAbsent(id, i);
                long first =
                        before == null ? first(id, i, ids, seen, now) : repeated.getOrDefault(before, (long) ~before);
                if (before != null || first != SeenIds.NOWHERE) {
                    repeated.put(i, first);
                }
            }
        }
        if (repeated.isEmpty()) {
            return new Fresh(batch.with(ids), repeated);
        }
        ByteBuffer left = BatchFilter.without(batch.bytes(), repeated::containsKey, DecodeLimits.DEFAULT);
        boolean isEmpty = own.size()
                == own.values().stream().filter(repeated::containsKey).count();
        MessageIds stored = isEmpty ? null : ids.without(repeated::containsKey);
        return new Fresh(
                new NewBatch(batch.partition(), left, batch.expectedEnd(), stored, batch.anyFirstSequence())
                        .measured(batch.timestamps())
                        .withRequestHash(batch.requestHash())
                        .routedAmong(batch.routedAmong()),
                repeated);
    }

    private long first(Id id, int index, MessageIds ids, SeenIds seen, long now) {
        Place recent = places.get(id);
        if (recent == null) {
            return seen.offset(index, ids.windowMicros(), now);
        }
        return now - recent.timeMicros() < ids.windowMicros() ? recent.offset() : SeenIds.NOWHERE;
    }

    /** Records the ids of a batch that is added to an entry. */
    public void note(AppendPart part, MessageIds ids, long now, long entry) {
        List<Id> stored = new ArrayList<>();
        for (int i = 0; i < ids.count(); i++) {
            if (ids.has(i)) {
                Id id = new Id(part.partition(), ids.high(i), ids.low(i));
                places.put(id, new Place(part.baseOffset() + i, now, entry));
                stored.add(id);
            }
        }
        entries.addLast(new Stored(entry, stored));
    }

    /** Records that entries up to and including this one are applied. Their oldest ids are discarded. */
    public void applied(long upToEntry) {
        while (places.size() > MAX_IDS_APPLIED && entries.getFirst().entry() <= upToEntry) {
            Stored oldest = entries.removeFirst();
            from = oldest.entry() + 1;
            oldest.ids()
                    .forEach(id -> places.computeIfPresent(
                            id, (any, place) -> place.entry() == oldest.entry() ? null : place));
        }
    }

    /** Discards all ids, because entries in flight may be lost. Index reads from before the next entry are repeated. */
    public void reset(long nextEntry) {
        places.clear();
        entries.clear();
        from = nextEntry;
    }
}
