package io.millrace.management.wire;

import com.google.common.base.Ascii;
import io.millrace.v1.DeadMessageGroup;
import io.millrace.v1.PartitionRange;
import io.millrace.v1.ResolveDeadMessagesResponse;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Adds up the results of ResolveDeadMessages, in bounded memory. Pure; for one thread. */
public final class DeadMessageTally {
    private static final int MAX_GROUPS = 200;
    private static final int MAX_TEXT_LENGTH = 1_000;

    private final ResolveDeadMessagesResponse.Builder totals = ResolveDeadMessagesResponse.newBuilder();

    /** The keys have no count. */
    private final Map<DeadMessageGroup, Long> groups = new LinkedHashMap<>();

    /** @param problem empty: the message is resolved */
    public void add(String source, String reason, String problem) {
        if (problem.isEmpty()) {
            totals.setMessages(totals.getMessages() + 1);
        } else {
            totals.setSkipped(totals.getSkipped() + 1);
        }
        count(
                DeadMessageGroup.newBuilder()
                        .setSource(bounded(source))
                        .setReason(bounded(reason))
                        .setProblem(bounded(problem))
                        .build(),
                1);
    }

    public void add(ResolveDeadMessagesResponse part) {
        totals.setMessages(totals.getMessages() + part.getMessages())
                .setSkipped(totals.getSkipped() + part.getSkipped());
        part.getGroupsList()
                .forEach(group -> count(group.toBuilder().clearMessages().build(), group.getMessages()));
        leave(part.getRemainingList());
        select(part.getSelectedList());
    }

    /** Adds ranges in which a dry run has selected messages. */
    public void select(List<PartitionRange> ranges) {
        totals.addAllSelected(ranges);
    }

    /** Adds ranges for the next call. */
    public void leave(List<PartitionRange> ranges) {
        totals.addAllRemaining(ranges);
    }

    private static String bounded(String text) {
        return Ascii.truncate(text, MAX_TEXT_LENGTH, "");
    }

    private void count(DeadMessageGroup group, long messages) {
        if (groups.size() < MAX_GROUPS || groups.containsKey(group)) {
            groups.merge(group, messages, Long::sum);
        }
    }

    public ResolveDeadMessagesResponse response() {
        ResolveDeadMessagesResponse.Builder response = totals.clone();
        groups.entrySet().stream()
                .sorted(Map.Entry.comparingByValue(Comparator.reverseOrder()))
                .forEach(group -> response.addGroups(group.getKey().toBuilder().setMessages(group.getValue())));
        return response.build();
    }
}
