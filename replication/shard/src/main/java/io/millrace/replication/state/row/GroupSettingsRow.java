package io.millrace.replication.state.row;

import io.millrace.storage.Family;
import io.millrace.storage.Rows;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Rows of COORDINATOR, version 1: {@code 'O' group 16 B} → names and values in turn (each: length u16, UTF-8), sorted by
 * name. A group without settings has no row.
 */
public final class GroupSettingsRow {
    private static final byte PREFIX = 'O';
    private static final String WHAT = "group settings";

    private GroupSettingsRow() {}

    public static SortedMap<String, String> get(Rows rows, UUID group) {
        SortedMap<String, String> settings = new TreeMap<>();
        byte[] value = rows.get(Family.COORDINATOR, key(group));
        if (value != null) {
            ByteBuffer in = RowBytes.open(WHAT, value);
            while (in.hasRemaining()) {
                settings.put(RowBytes.text(in, WHAT), RowBytes.text(in, WHAT));
            }
        }
        return settings;
    }

    /** @param changes an empty value removes its setting */
    public static void change(Rows rows, UUID group, Map<String, String> changes) {
        SortedMap<String, String> settings = get(rows, group);
        settings.putAll(changes);
        settings.values().removeIf(String::isEmpty);
        if (settings.isEmpty()) {
            delete(rows, group);
            return;
        }
        List<String> texts = settings.entrySet().stream()
                .flatMap(one -> Stream.of(one.getKey(), one.getValue()))
                .toList();
        ByteBuffer out =
                RowBytes.value(texts.stream().mapToInt(RowBytes::sizeOf).sum());
        texts.forEach(text -> RowBytes.putText(out, text));
        rows.put(Family.COORDINATOR, key(group), RowBytes.bytes(out));
    }

    public static void delete(Rows rows, UUID group) {
        rows.delete(Family.COORDINATOR, key(group));
    }

    public static byte[] key(UUID group) {
        return RowBytes.put(ByteBuffer.allocate(17).put(PREFIX), group).array();
    }
}
