package io.millrace.broker.metadata.replica;

import com.google.protobuf.Message;
import java.util.ArrayList;
import java.util.List;

/** Divides rows for messages of bounded size. Pure. */
final class RowGroups {
    private RowGroups() {}

    /** Returns the rows in their order, in groups of about this size. A single row may be larger. */
    static List<List<Message>> of(List<Message> rows, int bytes) {
        List<List<Message>> groups = new ArrayList<>();
        List<Message> group = new ArrayList<>();
        int size = 0;
        for (Message row : rows) {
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
