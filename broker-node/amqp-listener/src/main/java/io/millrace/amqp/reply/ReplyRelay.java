package io.millrace.amqp.reply;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.internal.v1.DeliverRepliesRequest;
import io.millrace.internal.v1.DirectReply;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.function.IntConsumer;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends direct replies to one other broker, in order and at most once. One call is in flight at a time, and the next one
 * carries the replies that arrived meanwhile. Thread safe.
 */
final class ReplyRelay {
    private static final Logger LOG = LoggerFactory.getLogger(ReplyRelay.class);

    /** A larger reply has a call of its own. */
    private static final int MAX_CALL_BYTES = 1 << 20;

    private final Function<DeliverRepliesRequest, CompletableFuture<?>> call;
    private final IntConsumer onDropped;

    /** Bounded by the publishers' memory, which a reply holds until it is done. */
    @GuardedBy("this")
    private final Deque<Waiter> waiting = new ArrayDeque<>();

    @GuardedBy("this")
    private boolean isSending;

    private record Waiter(DirectReply reply, Runnable done) {}

    /** @param call returns a future that fails if the broker cannot be reached */
    ReplyRelay(Function<DeliverRepliesRequest, CompletableFuture<?>> call, IntConsumer onDropped) {
        this.call = call;
        this.onDropped = onDropped;
    }

    /** @param done called once, on any thread, when the reply was sent or dropped */
    void add(DirectReply reply, Runnable done) {
        synchronized (this) {
            waiting.add(new Waiter(reply, done));
            if (isSending) {
                return;
            }
            isSending = true;
        }
        sendNext();
    }

    private void sendNext() {
        List<Waiter> some = next();
        if (some.isEmpty()) {
            return;
        }
        DeliverRepliesRequest.Builder request = DeliverRepliesRequest.newBuilder();
        some.forEach(waiter -> request.addReplies(waiter.reply()));
        var _ = call.apply(request.build()).whenComplete((response, failure) -> {
            if (failure == null) {
                some.forEach(waiter -> waiter.done().run());
                sendNext();
            } else {
                drop(some, failure);
            }
        });
    }

    private synchronized List<Waiter> next() {
        List<Waiter> some = new ArrayList<>();
        long bytes = 0;
        while (!waiting.isEmpty()) {
            bytes += waiting.element().reply().getSerializedSize();
            if (bytes > MAX_CALL_BYTES && !some.isEmpty()) {
                break;
            }
            some.add(waiting.remove());
        }
        isSending = !some.isEmpty();
        return some;
    }

    /** Drops the waiting replies too, so that an unreachable broker holds their memory for only one timeout. */
    private void drop(List<Waiter> failed, Throwable cause) {
        List<Waiter> all = new ArrayList<>(failed);
        synchronized (this) {
            all.addAll(waiting);
            waiting.clear();
            isSending = false;
        }
        LOG.debug("Dropped {} direct replies because the call to their broker failed", all.size(), cause);
        onDropped.accept(all.size());
        all.forEach(waiter -> waiter.done().run());
    }
}
