package io.millrace.client;

import io.millrace.client.lanes.Item;
import java.util.Objects;
import java.util.concurrent.atomic.AtomicBoolean;
import org.jspecify.annotations.Nullable;

/**
 * A record delivered by a reactive stream; see {@link SubscriptionBuilder#publish}. The next record with the same key
 * is delivered once this one is finished. Thread safe; only the first call to {@link #finish} or {@link #fail} has an
 * effect.
 */
public final class Delivery {
    private final Settling settling;
    private final Item<ConsumerRecord> item;
    private final AtomicBoolean hasEnded = new AtomicBoolean();

    Delivery(Settling settling, Item<ConsumerRecord> item) {
        this.settling = settling;
        this.item = item;
    }

    public ConsumerRecord record() {
        return item.record();
    }

    /** Marks the record as processed, so that its offset can be committed. */
    public void finish() {
        end(null);
    }

    /** Marks the record as failed. It is redelivered after a backoff, up to the configured number of attempts. */
    public void fail(Throwable why) {
        end(Objects.requireNonNull(why, "why"));
    }

    private void end(@Nullable Throwable error) {
        if (hasEnded.compareAndSet(false, true)) {
            settling.settle(item, error);
            settling.queue().wake();
        }
    }
}
