package io.millrace.broker.admission;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.function.Predicate;

/**
 * Finds the clients that keep memory for too long. Time is counted in ticks, so a pause of the broker does not count
 * against a client. Not thread safe.
 */
final class StallDetector {
    private final long slowTicks;
    private final long stalledTicks;
    private final Map<Grant, Watch> watches = new LinkedHashMap<>();
    private long now;

    private static final class Watch {
        private final Consumer<String> disconnect;
        private final boolean isUpload;
        private final long since;
        private long progressAt;
        private long progressBytes;

        private Watch(Consumer<String> disconnect, boolean isUpload, long now, long bytes) {
            this.disconnect = disconnect;
            this.isUpload = isUpload;
            this.since = now;
            this.progressAt = now;
            this.progressBytes = bytes;
        }
    }

    StallDetector(Duration stallTime) {
        slowTicks = stallTime.dividedBy(Admission.TICK);
        stalledTicks = Math.min(
                slowTicks, Math.max(slowTicks / 10, Duration.ofSeconds(1).dividedBy(Admission.TICK)));
    }

    void sending(Grant grant, Consumer<String> disconnect) {
        watches.putIfAbsent(grant, new Watch(disconnect, false, now, 0));
    }

    void receiving(Grant grant, Consumer<String> disconnect) {
        Watch watch = watches.computeIfAbsent(grant, key -> new Watch(disconnect, true, now, grant.bytes));
        if (grant.bytes - watch.progressBytes >= Admission.SMALL_BYTES) {
            watch.progressAt = now;
            watch.progressBytes = grant.bytes;
        }
    }

    /** Restarts the time of a grant whose wait was not its client's fault. */
    void restart(Grant grant) {
        watches.computeIfPresent(grant, (key, old) -> new Watch(old.disconnect, old.isUpload, now, grant.bytes));
    }

    void forget(Grant grant) {
        watches.remove(grant);
    }

    /** Advances the time, and returns the disconnections that are due. */
    List<Runnable> tick(Predicate<Grant> isNeeded) {
        now++;
        List<Runnable> due = new ArrayList<>();
        watches.entrySet().removeIf(entry -> {
            Grant grant = entry.getKey();
            Watch watch = entry.getValue();
            boolean isOverdue =
                    now - watch.since > slowTicks || (watch.isUpload && now - watch.progressAt > stalledTicks);
            if (!isOverdue || grant.wait != null || !isNeeded.test(grant)) {
                return false;
            }
            String reason =
                    (watch.isUpload ? "the client is sending its request" : "the client is reading its responses")
                            + " too slowly, and other clients are waiting for the " + grant.bytes
                            + " bytes of memory that it holds (limits.stall-time)";
            due.add(() -> watch.disconnect.accept(reason));
            return true;
        });
        return due;
    }
}
