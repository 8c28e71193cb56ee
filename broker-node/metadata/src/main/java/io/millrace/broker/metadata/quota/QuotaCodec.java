package io.millrace.broker.metadata.quota;

import com.google.common.primitives.Bytes;
import com.google.protobuf.InvalidProtocolBufferException;
import io.millrace.internal.v1.ChangeQuotas;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.internal.v1.QuotaRow;
import io.millrace.storage.Family;
import io.millrace.storage.Rows;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;

/** Converts quotas to and from the messages of {@code millrace/internal/v1/quota.proto}, and stores them as rows. Pure. */
public final class QuotaCodec {
    /** The first byte of the keys of the rows. */
    public static final char ROW = 'q';

    private QuotaCodec() {}

    public static QuotaRow.Key encode(QuotaKey key) {
        return QuotaRow.Key.newBuilder()
                .setType(QuotaRow.Type.valueOf(key.entity().type().name()))
                .setName(key.entity().name())
                .setKind(QuotaRow.Kind.valueOf(key.kind().name()))
                .build();
    }

    /** @throws IllegalArgumentException if the type or kind is unknown */
    public static QuotaKey decode(QuotaRow.Key key) {
        return new QuotaEntity(QuotaEntity.Type.valueOf(key.getType().name()), key.getName())
                .key(QuotaKind.valueOf(key.getKind().name()));
    }

    public static List<QuotaRow> rows(Map<QuotaKey, OptionalLong> changes) {
        return changes.entrySet().stream()
                .sorted(Map.Entry.comparingByKey(QuotaKey.ORDER))
                .map(change -> {
                    QuotaRow.Builder row = QuotaRow.newBuilder().setKey(encode(change.getKey()));
                    change.getValue().ifPresent(row::setLimit);
                    return row.build();
                })
                .toList();
    }

    public static Map<QuotaKey, OptionalLong> changes(List<QuotaRow> rows) {
        Map<QuotaKey, OptionalLong> changes = new LinkedHashMap<>();
        rows.forEach(row -> changes.put(
                decode(row.getKey()), row.hasLimit() ? OptionalLong.of(row.getLimit()) : OptionalLong.empty()));
        return changes;
    }

    public static MetadataEntry.Builder entry(Map<QuotaKey, OptionalLong> changes) {
        return MetadataEntry.newBuilder()
                .setChangeQuotas(ChangeQuotas.newBuilder().addAllChanges(rows(changes)));
    }

    public static QuotaSet read(List<byte[]> values) throws InvalidProtocolBufferException {
        List<QuotaRow> all = new ArrayList<>();
        for (byte[] value : values) {
            all.add(QuotaRow.parseFrom(value));
        }
        return QuotaSet.EMPTY.with(changes(all));
    }

    public static void write(Rows rows, QuotaSet before, QuotaSet after) {
        for (QuotaRow row : rows(after.changesSince(before))) {
            byte[] key = Bytes.concat(new byte[] {ROW}, row.getKey().toByteArray());
            if (row.hasLimit()) {
                rows.put(Family.COORDINATOR, key, row.toByteArray());
            } else {
                rows.delete(Family.COORDINATOR, key);
            }
        }
    }
}
