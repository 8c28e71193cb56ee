package io.millrace.protocol;

import com.google.protobuf.Message;
import java.util.ArrayList;
import java.util.List;

/** Divides rows for messages of bounded size. Pure. */
public final class RowGroups {
    private RowGroups() {}

    /** Returns the rows in their order, in groups of about this size. A single row may be larger. */
    public static <M extends Message> List<List<M>> of(List<M> rows, int bytes) {
        List<List<M>> groups = new ArrayList<>();
        List<M> group = new ArrayList<>();
        int size = 0;
        for (M row : rows) {
            if (size > 0 && size + row.getSerializedSize() > bytes) {
                groups.add(group);
                group = new ArrayList<>();
                size = 0;
            }
            size += row.getSerializedSize();
            group.add(row);
        }
        if (!group.isEmpty()) {
            groups.add(group);
        }
        return groups;
    }
}
