package io.millrace.broker.metadata.replica;

import io.millrace.broker.leader.CallClock;
import io.millrace.broker.metadata.image.ClusterImage;
import java.util.concurrent.CompletableFuture;

/**
 * The newest metadata that this broker has received, from its own replica or from the leader, whichever is newer. Its
 * version never decreases. Thread safe.
 */
public final class MetadataView {
    private final Runnable onAdvance;

    private volatile Version current = new Version(ClusterImage.EMPTY, new CompletableFuture<>());

    /** @param replaced completes when there is a newer image */
    private record Version(ClusterImage image, CompletableFuture<Boolean> replaced) {}

    /** @param onAdvance called after each change, on the thread that offered the image: must not block */
    public MetadataView(Runnable onAdvance) {
        this.onAdvance = onAdvance;
    }

    public ClusterImage image() {
        return current.image();
    }

    /** Replaces the image if the offered one is newer. */
    public void offer(ClusterImage offered) {
        synchronized (this) {
            Version last = current;
            if (offered.version() <= last.image().version()) {
                return;
            }
            current = new Version(offered, new CompletableFuture<>());
            last.replaced().complete(true);
        }
        onAdvance.run();
    }

    /** Waits until the image has a version, or until the deadline; returns whether it has. */
    public boolean await(long version, long deadlineNanos, CallClock clock) throws InterruptedException {
        Version seen = current;
        while (seen.image().version() < version && clock.await(seen.replaced(), deadlineNanos - clock.getAsLong())) {
            seen = current;
        }
        return image().version() >= version;
    }
}
