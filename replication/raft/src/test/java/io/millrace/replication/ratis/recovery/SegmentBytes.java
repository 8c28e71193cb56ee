package io.millrace.replication.ratis.recovery;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.millrace.storage.Checksums;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.ByteBuffer;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/** Builds the bytes of a segment of the Raft log, as Ratis writes them. */
public final class SegmentBytes {
    private SegmentBytes() {}

    public static LogEntryProto proposal(long term, long index, byte[] payload, boolean isInline) {
        EntryEnvelope envelope = new EntryEnvelope(
                term, index, payload.length > 0, payload.length, Checksums.crc32c(payload), new byte[] {1});
        byte[] data = isInline ? envelope.encodeWith(List.of(ByteBuffer.wrap(payload))) : envelope.encode();
        return LogEntryProto.newBuilder()
                .setTerm(term)
                .setIndex(index)
                .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder().setLogData(ByteString.copyFrom(data)))
                .build();
    }

    public static byte[] of(LogEntryProto entry) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try {
            entry.writeDelimitedTo(bytes);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        bytes.writeBytes(ByteBuffer.allocate(Integer.BYTES)
                .putInt(Checksums.crc32c(bytes.toByteArray()))
                .array());
        return bytes.toByteArray();
    }

    public static byte[] file(List<LogEntryProto> entries) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        bytes.writeBytes("RaftLog1".getBytes(US_ASCII));
        entries.forEach(entry -> bytes.writeBytes(of(entry)));
        return bytes.toByteArray();
    }
}
