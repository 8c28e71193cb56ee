package io.millrace.replication.ratis.recovery;

import io.millrace.storage.FrameLog;
import io.millrace.storage.FrameLog.Frame;
import io.millrace.storage.LogPosition;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.jspecify.annotations.Nullable;

/**
 * Finds the frames of the unapplied entries after a crash, in log order. It appends the missing frame of an inline
 * payload again, without a flush. Used once, by one thread.
 */
final class UnappliedFrames {
    private final FrameLog shardLog;
    private LogPosition end = LogPosition.START;

    UnappliedFrames(FrameLog shardLog) {
        this.shardLog = shardLog;
    }

    /**
     * Returns the frame of the next entry that has a payload; null: the payload is lost.
     *
     * @throws io.millrace.storage.StorageException CORRUPT
     */
    @Nullable
    Frame next(LogEntryProto entry, EntryEnvelope envelope) {
        Frame frame = find(entry, envelope);
        if (frame == null && EntryEnvelope.isInline(entry)) {
            envelope.checkInlinePayload(entry);
            shardLog.forget(entry.getIndex());
            shardLog.append(
                    entry.getTerm(), entry.getIndex(), envelope.payloadCrc(), List.of(envelope.inlinePayload(entry)));
            frame = find(entry, envelope);
        }
        if (frame != null) {
            end = frame.end();
        }
        return frame;
    }

    /**
     * Raft can truncate an entry, and receive it again from a later leader. Its first frame then precedes the frames of
     * earlier entries, and does not count: the applied position in the shard log must never move backwards.
     */
    private @Nullable Frame find(LogEntryProto entry, EntryEnvelope envelope) {
        Frame frame = shardLog.find(entry.getTerm(), entry.getIndex());
        return frame != null
                        && RaftLogRecovery.fits(envelope, frame)
                        && frame.end().compareTo(end) > 0
                ? frame
                : null;
    }
}
