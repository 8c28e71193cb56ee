package io.millrace.broker.queue;

import io.millrace.broker.queue.source.FeedLog;
import io.millrace.broker.queue.source.ShardTime;
import io.millrace.error.Fault;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.state.queue.QueueChange.Settlement;
import io.millrace.replication.state.queue.QueueResult;
import io.millrace.replication.state.queue.QueueResult.Outcome;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.function.Consumer;

/**
 * Writes settlements to the log, one entry after the other. Each entry contains all settlements that arrived meanwhile,
 * since many workers send few each. Used on the queues' thread.
 */
final class SettlementWrites {
    /** Maximum size of the settlements in one log entry; an entry has room for more. */
    private static final int MAX_BYTES = 48 << 10;

    private final LiveQueue queue;
    private final FeedLog log;
    private final ShardTime shardTime;
    private final Runnable onWritten;
    private final Deque<Open> open = new ArrayDeque<>();
    private boolean isWriting;

    private record Open(List<Settlement> settlements, Consumer<List<Outcome>> then, Consumer<Fault> refused) {
        int sizeInBytes() {
            return new QueueChange.Settle(settlements, 0).sizeInBytes();
        }
    }

    /** @param onWritten called after each entry, when all its settlements are answered */
    SettlementWrites(LiveQueue queue, FeedLog log, ShardTime shardTime, Runnable onWritten) {
        this.queue = queue;
        this.log = log;
        this.shardTime = shardTime;
        this.onWritten = onWritten;
    }

    /**
     * @param then called with the outcomes, in the order of the settlements
     * @param refused called with the fault if there are no outcomes
     */
    void add(List<Settlement> settlements, Consumer<List<Outcome>> then, Consumer<Fault> refused) {
        open.add(new Open(settlements, then, refused));
        write();
    }

    private void write() {
        if (isWriting || open.isEmpty()) {
            return;
        }
        isWriting = true;
        List<Open> some = new ArrayList<>();
        List<Settlement> settlements = new ArrayList<>();
        int bytes = 0;
        while (!open.isEmpty() && (some.isEmpty() || bytes + open.element().sizeInBytes() <= MAX_BYTES)) {
            Open next = open.remove();
            bytes += next.sizeInBytes();
            some.add(next);
            settlements.addAll(next.settlements());
        }
        log.write(
                new QueueChange.Settle(settlements, queue.settings().maxFailures(), queue.keepsLeasedInPurge()),
                result -> {
                    isWriting = false;
                    answer(some, (QueueResult.Settled) result);
                    write();
                },
                fault -> {
                    isWriting = false;
                    some.forEach(each -> each.refused().accept(fault));
                    write();
                });
    }

    private void answer(List<Open> some, QueueResult.Settled settled) {
        shardTime.heard(settled.timeMicros());
        int from = 0;
        for (Open each : some) {
            int to = from + each.settlements().size();
            each.then().accept(settled.outcomes().subList(from, to));
            from = to;
        }
        onWritten.run();
    }
}
