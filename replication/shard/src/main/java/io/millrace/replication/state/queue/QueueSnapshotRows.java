package io.millrace.replication.state.queue;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.backup.v1.SnapshotEntry.QueueRow;
import io.millrace.internal.v1.PendingAck;
import io.millrace.internal.v1.PendingAcksRow;
import io.millrace.internal.v1.QueueRecordRow;
import io.millrace.storage.Family;
import io.millrace.storage.Rows;
import io.millrace.storage.StorageException;
import java.nio.ByteBuffer;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Consumer;

/**
 * Converts the rows of a partition's queues to and from the entries of a backup's snapshot. Snapshots have the rows of
 * formats 4, without the keys that sort delayed records. If a row's layout changes, this class must convert it.
 */
public final class QueueSnapshotRows {
    /** Keeps an entry well below the size of a command. */
    private static final int ACKS_PER_ENTRY = 1_000;

    private QueueSnapshotRows() {}

    /** Passes on the rows of all queues on a partition. */
    public static void export(Rows rows, int partition, Consumer<QueueRow> out) {
        rows.scan(
                Family.QUEUE, QueueKeys.ofPartition(partition), QueueKeys.ofPartition(partition + 1), (key, value) -> {
                    QueueRow.Builder row = QueueRow.newBuilder()
                            .setQueueId(ByteString.copyFrom(key, Integer.BYTES, QueueKeys.PREFIX - Integer.BYTES))
                            .setKey(ByteString.copyFrom(key, QueueKeys.PREFIX, key.length - QueueKeys.PREFIX));
                    if (key[QueueKeys.PREFIX] == QueueKeys.ACKS) {
                        List<PendingAck> acks = acks(value);
                        for (int from = 0; from < acks.size(); from += ACKS_PER_ENTRY) {
                            List<PendingAck> some = acks.subList(from, Math.min(acks.size(), from + ACKS_PER_ENTRY));
                            out.accept(row.setValue(encode(some)).build());
                        }
                    } else if (key[QueueKeys.PREFIX] != QueueKeys.LATER) {
                        out.accept(row.setValue(ByteString.copyFrom(value)).build());
                    }
                    return true;
                });
    }

    /** Returns whether {@link #restore} and the queue can read a row. */
    public static boolean isValid(QueueRow row) {
        ByteString key = row.getKey();
        if (key.size() != (!key.isEmpty() && key.byteAt(0) == QueueKeys.MARK ? 1 : 1 + Long.BYTES)) {
            return false;
        }
        byte[] value = row.getValue().toByteArray();
        try {
            Object decoded = switch (key.byteAt(0)) {
                case QueueKeys.MARK -> QueueRows.decodeMark(value);
                case QueueKeys.BITS ->
                    SettledSpan.decode(key.substring(1).asReadOnlyByteBuffer().getLong(), value);
                case QueueKeys.GOING_ON, QueueKeys.DEAD -> QueueRows.decodeRecord(0, value);
                case QueueKeys.PARKED -> QueueRows.decodeParked(value);
                case QueueKeys.ACKS -> acks(value);
                case QueueKeys.PENDING -> value;
                default -> null;
            };
            return decoded != null;
        } catch (StorageException e) {
            return false;
        }
    }

    /**
     * Writes a valid row. Idempotent.
     *
     * @param shiftMicros added to the time at which a message expires. A delayed message keeps its delivery time
     */
    public static void restore(Rows rows, int partition, QueueRow row, long shiftMicros) {
        byte[] key = ByteBuffer.allocate(QueueKeys.PREFIX + row.getKey().size())
                .putInt(partition)
                .put(row.getQueueId().asReadOnlyByteBuffer())
                .put(row.getKey().asReadOnlyByteBuffer())
                .array();
        byte[] value = row.getValue().toByteArray();
        if (key[QueueKeys.PREFIX] == QueueKeys.ACKS) {
            byte[] known = rows.get(Family.QUEUE, key);
            Set<PendingAck> all = new LinkedHashSet<>(known == null ? List.of() : acks(known));
            all.addAll(acks(value));
            value = encode(all).toByteArray();
        } else if (key[QueueKeys.PREFIX] == QueueKeys.GOING_ON) {
            value = expiringLater(value, shiftMicros);
            QueueRecord record = QueueRows.decodeRecord(QueueKeys.offset(key), value);
            if (record.isLater()) {
                rows.put(Family.QUEUE, new QueueKeys(partition, QueueKeys.queue(key)).later(record.due()), new byte[0]);
            }
        }
        rows.put(Family.QUEUE, key, value);
    }

    private static byte[] expiringLater(byte[] value, long shiftMicros) {
        try {
            QueueRecordRow row = QueueRecordRow.parseFrom(value);
            return row.getExpiresMicros() == 0
                    ? value
                    : row.toBuilder()
                            .setExpiresMicros(Math.max(1, row.getExpiresMicros() + shiftMicros))
                            .build()
                            .toByteArray();
        } catch (InvalidProtocolBufferException e) {
            throw QueueKeys.corrupt();
        }
    }

    private static List<PendingAck> acks(byte[] value) {
        try {
            return PendingAcksRow.parseFrom(value).getAcksList();
        } catch (InvalidProtocolBufferException e) {
            throw QueueKeys.corrupt();
        }
    }

    private static ByteString encode(Iterable<PendingAck> acks) {
        return PendingAcksRow.newBuilder().addAllAcks(acks).build().toByteString();
    }
}
