package io.millrace.storage.log;

import io.millrace.storage.FrameLog.Frame;
import java.util.ArrayList;
import java.util.List;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The locations of frames that are not yet applied, by Raft index. Pure; not thread safe.
 *
 * <p>After a crash the files may have several frames of one index. Frames that Raft had truncated are still there, and
 * the truncation itself may be lost. So a recovered frame does not replace a frame of another term. The Raft log
 * decides which of them it requests.
 */
final class FrameTable {
    private final TreeMap<Long, Frame> frames = new TreeMap<>();
    private final TreeMap<Long, List<Frame>> superseded = new TreeMap<>();
    private long lastAppended = -1;

    /** Adds a frame found in a file. Frames of one run are added in the order of their positions. */
    void recover(Frame frame) {
        // The order in the file shows that all frames from this index on were truncated before this frame was appended.
        var replaced = frames.tailMap(frame.raftIndex(), true);
        for (Frame old : replaced.values()) {
            superseded
                    .computeIfAbsent(old.raftIndex(), index -> new ArrayList<>())
                    .add(old);
        }
        replaced.clear();
        frames.put(frame.raftIndex(), frame);
    }

    void checkNext(long raftIndex) {
        if (raftIndex <= lastAppended) {
            throw new IllegalArgumentException(
                    "index " + raftIndex + " must be greater than the last appended index " + lastAppended);
        }
    }

    /**
     * Adds an appended frame. Recovered frames with the same or a higher index are no longer in the Raft log, so they
     * are removed.
     */
    void append(Frame frame) {
        checkNext(frame.raftIndex());
        drop(frame.raftIndex());
        frames.put(frame.raftIndex(), frame);
        lastAppended = frame.raftIndex();
    }

    void forget(long raftIndex) {
        drop(raftIndex);
        lastAppended = Math.min(lastAppended, raftIndex - 1);
    }

    private void drop(long raftIndex) {
        frames.tailMap(raftIndex, true).clear();
        superseded.tailMap(raftIndex, true).clear();
    }

    void applied(long raftIndex) {
        frames.headMap(raftIndex, true).clear();
        superseded.headMap(raftIndex, true).clear();
    }

    @Nullable
    Frame find(long term, long raftIndex) {
        Frame frame = frames.get(raftIndex);
        if (frame != null && frame.term() == term) {
            return frame;
        }
        List<Frame> older = superseded.getOrDefault(raftIndex, List.of());
        for (int i = older.size() - 1; i >= 0; i--) {
            if (older.get(i).term() == term) {
                return older.get(i);
            }
        }
        return null;
    }

    /**
     * Returns whether the file has a frame that is not yet applied. Superseded frames do not count, because applied
     * frames follow them.
     */
    boolean holdsFrameOf(int file) {
        return frames.values().stream().anyMatch(frame -> frame.payload().file() == file);
    }

    /** Removes the frames of a deleted file. */
    void dropFile(int file) {
        superseded
                .values()
                .forEach(list -> list.removeIf(frame -> frame.payload().file() == file));
    }
}
