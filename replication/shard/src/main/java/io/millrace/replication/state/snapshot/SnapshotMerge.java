package io.millrace.replication.state.snapshot;

import io.millrace.backup.v1.SnapshotEntry;
import io.millrace.backup.v1.SnapshotEntry.EntryCase;
import io.millrace.backup.v1.SnapshotEntry.OffsetRange;
import java.util.Iterator;
import java.util.Objects;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Applies a differential snapshot to the full one. It keeps one entry of each in memory. */
public final class SnapshotMerge {
    private SnapshotMerge() {}

    /**
     * Passes on the entries that a full snapshot would have had in place of the differential one.
     *
     * @param differential empty if there is none
     * @throws IllegalArgumentException if a snapshot does not begin with a section
     */
    public static void merge(
            Iterator<SnapshotEntry> full, Iterator<SnapshotEntry> differential, Consumer<SnapshotEntry> out) {
        Cursor earlier = new Cursor(full);
        Cursor later = new Cursor(differential);
        while (!later.isAtEnd()) {
            int order = earlier.isAtEnd() ? 1 : earlier.key().compareTo(later.key());
            if (order < 0) {
                out.accept(earlier.take());
                earlier.restOfSection(out);
            } else if (order == 0) {
                replace(earlier, later, out);
            } else {
                begin(later.take(), out);
                later.restOfSection(out);
            }
        }
        while (!earlier.isAtEnd()) {
            out.accept(earlier.take());
        }
    }

    private static void replace(Cursor earlier, Cursor later, Consumer<SnapshotEntry> out) {
        SnapshotEntry first = later.take();
        begin(first, out);
        var _ = earlier.take();
        Consumer<SnapshotEntry> kept = entry -> {
            if (isKept(entry, first.getPartition())) {
                out.accept(entry);
            }
        };
        earlier.allOf(EntryCase.BLOCK, kept);
        later.allOf(EntryCase.BLOCK, out);
        earlier.restOfSection(kept);
        later.restOfSection(out);
    }

    private static void begin(SnapshotEntry first, Consumer<SnapshotEntry> out) {
        if (first.getDeleted()) {
            return;
        }
        SnapshotEntry.Builder plain = first.toBuilder();
        if (first.hasPartition()) {
            plain.getPartitionBuilder().clearKeptBlocks().clearKeptAborted();
        }
        out.accept(plain.build());
    }

    /** Returns whether a differential section takes an entry from the full snapshot. */
    static boolean isKept(SnapshotEntry entry, SnapshotEntry.Partition section) {
        return (entry.hasBlock()
                        && contains(section.getKeptBlocks(), entry.getBlock().getBaseOffset()))
                || (entry.hasAborted()
                        && contains(section.getKeptAborted(), entry.getAborted().getMarkerOffset()));
    }

    private static boolean contains(OffsetRange range, long offset) {
        return range.getFrom() <= offset && offset < range.getTo();
    }

    private static final class Cursor {
        private final Iterator<SnapshotEntry> entries;
        private @Nullable SnapshotEntry next;

        Cursor(Iterator<SnapshotEntry> entries) {
            this.entries = entries;
            this.next = entries.hasNext() ? entries.next() : null;
        }

        boolean isAtEnd() {
            return next == null;
        }

        SectionKey key() {
            SectionKey key = SectionKey.begunBy(Objects.requireNonNull(next));
            if (key == null) {
                throw new IllegalArgumentException("the snapshot has an entry outside a section");
            }
            return key;
        }

        SnapshotEntry take() {
            SnapshotEntry taken = Objects.requireNonNull(next);
            next = entries.hasNext() ? entries.next() : null;
            return taken;
        }

        void allOf(EntryCase kind, Consumer<SnapshotEntry> out) {
            while (next != null && next.getEntryCase() == kind) {
                out.accept(take());
            }
        }

        void restOfSection(Consumer<SnapshotEntry> out) {
            while (next != null && SectionKey.begunBy(next) == null) {
                out.accept(take());
            }
        }
    }
}
