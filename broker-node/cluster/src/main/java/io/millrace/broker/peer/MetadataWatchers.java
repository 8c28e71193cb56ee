package io.millrace.broker.peer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.millrace.broker.leader.CallClock;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.replica.ImageParts;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.MetadataPart;
import io.millrace.internal.v1.WatchMetadataRequest;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The brokers that follow the metadata from this one, its leader. Each broker is sent the newest image once it has
 * shown the previous one. So a slow broker has at most one image in flight. After the first image, only changes are
 * sent. The stream of a broker that is no longer a member ends after one last image. Thread safe.
 */
final class MetadataWatchers {
    private final Supplier<ClusterImage> leadersImage;
    private final CallClock clock;
    private final Executor executor;
    private final PeerErrors errors;
    private final ReentrantLock lock = new ReentrantLock();

    @GuardedBy("lock")
    private final Set<Watcher> watchers = new LinkedHashSet<>();

    @GuardedBy("lock")
    private final Map<Integer, Watcher> newest = new HashMap<>();

    @GuardedBy("lock")
    private final ChangeWaits<CompletableFuture<Boolean>> waits = new ChangeWaits<>();

    @GuardedBy("lock")
    private long lastTerm;

    @GuardedBy("lock")
    private boolean hasTimer;

    /**
     * @param leadersImage throws a fault where this broker does not lead
     * @param executor sends the images
     */
    MetadataWatchers(Supplier<ClusterImage> leadersImage, Executor executor, PeerErrors errors, CallClock clock) {
        this.clock = clock;
        this.leadersImage = leadersImage;
        this.executor = executor;
        this.errors = errors;
    }

    /**
     * One stream. Requests arrive on the call's serial thread, and images are sent on the executor. The lock guards the
     * fields and the observer.
     */
    private final class Watcher implements StreamObserver<WatchMetadataRequest> {
        private final int broker;
        private final ServerCallStreamObserver<MetadataPart> responses;
        private final Supplier<@Nullable Fault> refusal;
        private final boolean isCertified = CallerCertificate.isCertified();

        // Guarded by the lock:
        private long shown = -1;
        private long sent = -1;
        private long sentNanos;
        private ClusterImage sentImage = ClusterImage.EMPTY;
        private boolean takesChanges;

        private boolean isBegun;
        private boolean isEnded;

        private Watcher(
                int broker, ServerCallStreamObserver<MetadataPart> responses, Supplier<@Nullable Fault> refusal) {
            this.broker = broker;
            this.responses = responses;
            this.refusal = refusal;
        }

        @Override
        public void onNext(WatchMetadataRequest request) {
            lock.lock();
            try {
                shown = Math.max(shown, request.getVersion());
                takesChanges = request.getTakesChanges();
                isBegun = true;
                if (isNewest()) {
                    waits.confirmed(broker, shown, clock.getAsLong() - sentNanos);
                }
            } finally {
                lock.unlock();
            }
            endWaits();
            executor.execute(this::sendNewest);
        }

        /** An earlier stream of the same broker may still be open here, if its end was lost. */
        @GuardedBy("lock")
        private boolean isNewest() {
            return newest.get(broker) == this;
        }

        /** The changes that wait for this stream end at the next tick. */
        @GuardedBy("lock")
        private void remove() {
            isEnded = true;
            watchers.remove(this);
            if (newest.remove(broker, this)) {
                waits.closed(broker);
            }
        }

        private void sendNewest() {
            Fault removal = refusal.get(); // before the image is read: the broker finds its removal in it, and stops
            ClusterImage image;
            try {
                image = leadersImage.get();
                if (!isCertified) {
                    // Everyone who reaches the port of an open cluster could otherwise guess passwords offline.
                    image = image.withoutAccess();
                }
            } catch (FaultException e) {
                end(e);
                return;
            }
            send(image, removal != null);
            if (removal != null) {
                end(removal.asException());
            }
        }

        /** @param isLast whether to send the image although the previous one is not shown yet */
        private void send(ClusterImage image, boolean isLast) {
            lock.lock();
            try {

                // The first image is sent even where the caller has it already: the caller needs to know that it is the
                // leader's.
                boolean isNews = sent < 0 || image.version() > Math.max(shown, sent);
                if (isEnded || !isBegun || (sent >= 0 && shown < sent && !isLast) || !isNews) {
                    return;
                }
                sent = image.version();
                sentNanos = clock.getAsLong();
                ImageParts.split(image, takesChanges && !isLast ? sentImage : ClusterImage.EMPTY)
                        .forEach(responses::onNext);
                sentImage = image;
            } catch (RuntimeException e) {
                remove();
            } finally {
                lock.unlock();
            }
        }

        private void end(FaultException why) {
            lock.lock();
            try {
                if (!isEnded) {
                    remove();
                    responses.onError(errors.exception(why));
                }
            } finally {
                lock.unlock();
            }
        }

        @Override
        public void onError(Throwable failure) {
            gone();
        }

        @Override
        public void onCompleted() {
            lock.lock();
            try {
                if (!isEnded) {
                    responses.onCompleted();
                }
            } finally {
                lock.unlock();
            }
            gone();
        }

        private void gone() {
            lock.lock();
            try {
                remove();
            } finally {
                lock.unlock();
            }
        }
    }

    /** @param refusal returns why the caller is no longer a member; null: it is one */
    StreamObserver<WatchMetadataRequest> add(
            int broker, StreamObserver<MetadataPart> responses, Supplier<@Nullable Fault> refusal) {
        Watcher watcher = new Watcher(broker, (ServerCallStreamObserver<MetadataPart>) responses, refusal);
        lock.lock();
        try {
            watchers.add(watcher);
            newest.put(broker, watcher);
            waits.opened(broker, clock.getAsLong());
        } finally {
            lock.unlock();
        }
        return watcher;
    }

    /** Notifies the streams that the metadata changed, or that this broker no longer leads. Does not block. */
    void changed() {
        executor.execute(() -> copy().forEach(Watcher::sendNewest));
    }

    private Set<Watcher> copy() {
        lock.lock();
        try {
            return new LinkedHashSet<>(watchers);
        } finally {
            lock.unlock();
        }
    }

    /**
     * Returns a future that completes when the followers show a version, so that the caller finds its change at any
     * broker. {@link ChangeWaits} limits the wait. The future does not fail, and completes on a thread that must not block.
     *
     * @param term in which this broker leads
     * @param connected returns the other brokers that run. The first changes of a term wait for their streams
     */
    CompletableFuture<Boolean> shown(long version, long term, Supplier<Set<Integer>> connected) {
        CompletableFuture<Boolean> shown = new CompletableFuture<>();
        lock.lock();
        try {
            if (term > lastTerm) {
                lastTerm = term;
                waits.expect(connected.get());
            }
            waits.add(shown, version);
        } finally {
            lock.unlock();
        }
        endWaits();
        return shown;
    }

    /** Completes the waits that have ended, and keeps a timer running for the others. The caller does not hold the lock. */
    private void endWaits() {
        List<CompletableFuture<Boolean>> ended;
        boolean needsTimer;
        lock.lock();
        try {
            ended = waits.takeEnded();
            needsTimer = !waits.isEmpty() && !hasTimer;
            hasTimer |= needsTimer;
        } finally {
            lock.unlock();
        }
        if (needsTimer) {
            var _ = clock.after(ChangeWaits.TICK_NANOS).thenRun(this::tick);
        }
        ended.forEach(shown -> shown.complete(true));
    }

    private void tick() {
        lock.lock();
        try {
            hasTimer = false;
            waits.tick(clock.getAsLong());
        } finally {
            lock.unlock();
        }
        endWaits();
    }
}
