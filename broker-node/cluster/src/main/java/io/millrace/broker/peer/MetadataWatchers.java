package io.millrace.broker.peer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.stub.ServerCallStreamObserver;
import io.grpc.stub.StreamObserver;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.replica.ImageParts;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.MetadataPart;
import io.millrace.internal.v1.WatchMetadataRequest;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The brokers that follow the metadata from this one, its leader. Each broker is sent the newest image once it has
 * shown the previous one. So a slow broker has at most one image in flight. After the first image, only changes are
 * sent. The stream of a broker that is no longer a member ends after one last image. Thread safe.
 */
final class MetadataWatchers {
    /** How long each broker may delay changes beyond their usual wait, in total per {@link #PERIOD_NANOS}. */
    static final long PATIENCE_NANOS = TimeUnit.SECONDS.toNanos(3);

    static final long PERIOD_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Supplier<ClusterImage> leadersImage;
    private final LongSupplier nanos;
    private final Executor executor;
    private final PeerErrors errors;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition acked = lock.newCondition();

    @GuardedBy("lock")
    private final Set<Watcher> watchers = new LinkedHashSet<>();

    /**
     * @param leadersImage throws a fault where this broker does not lead
     * @param executor sends the images
     */
    MetadataWatchers(Supplier<ClusterImage> leadersImage, Executor executor, PeerErrors errors, LongSupplier nanos) {
        this.nanos = nanos;
        this.leadersImage = leadersImage;
        this.executor = executor;
        this.errors = errors;
    }

    /**
     * One stream. Requests arrive on the call's serial thread, and images are sent on the executor. The lock guards the
     * fields and the observer.
     */
    private final class Watcher implements StreamObserver<WatchMetadataRequest> {
        private final ServerCallStreamObserver<MetadataPart> responses;
        private final Supplier<@Nullable Fault> refusal;
        private final boolean isCertified = CallerCertificate.isCertified();

        // Guarded by the lock:
        private long shown = -1;
        private long sent = -1;
        private ClusterImage sentImage = ClusterImage.EMPTY;
        private boolean takesChanges;

        private boolean isBegun;
        private boolean isSlow;
        private boolean isEnded;
        private long patienceNanos = PATIENCE_NANOS;
        private long periodNanos = nanos.getAsLong();

        private Watcher(ServerCallStreamObserver<MetadataPart> responses, Supplier<@Nullable Fault> refusal) {
            this.responses = responses;
            this.refusal = refusal;
        }

        @Override
        public void onNext(WatchMetadataRequest request) {
            lock.lock();
            try {
                shown = Math.max(shown, request.getVersion());
                // A broker of an earlier release discards the streamed image while it follows its replica.
                takesChanges = request.getTakesChanges() && !request.getFollowsReplica();
                isBegun = true;
                isSlow = false;
                acked.signalAll();
            } finally {
                lock.unlock();
            }
            executor.execute(this::sendNewest);
        }

        private boolean lacks(long version) {
            return isBegun && !isSlow && shown < version;
        }

        private long patienceNanos(long now) {
            if (now - periodNanos >= PERIOD_NANOS) {
                periodNanos = now;
                patienceNanos = PATIENCE_NANOS;
            }
            return patienceNanos;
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
                ImageParts.split(image, takesChanges && !isLast ? sentImage : ClusterImage.EMPTY)
                        .forEach(responses::onNext);
                sentImage = image;
            } catch (RuntimeException e) {
                isEnded = true;
                watchers.remove(this);
            } finally {
                lock.unlock();
            }
        }

        private void end(FaultException why) {
            lock.lock();
            try {
                if (!isEnded) {
                    isEnded = true;
                    watchers.remove(this);
                    acked.signalAll();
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
                isEnded = true;
                watchers.remove(this);
                acked.signalAll();
            } finally {
                lock.unlock();
            }
        }
    }

    /** @param refusal returns why the caller is no longer a member; null: it is one */
    StreamObserver<WatchMetadataRequest> add(
            StreamObserver<MetadataPart> responses, Supplier<@Nullable Fault> refusal) {
        Watcher watcher = new Watcher((ServerCallStreamObserver<MetadataPart>) responses, refusal);
        lock.lock();
        try {
            watchers.add(watcher);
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
     * Waits until all followers show a version, so that the caller finds its change at any broker. Beyond the timeout, it
     * waits for a follower as long as that one's patience lasts. A follower that does not show the version in time is not
     * waited for again until it sends its next request. Returns whether all followers show it.
     */
    boolean awaitShown(long version, long timeoutNanos) throws InterruptedException {
        lock.lock();
        try {
            long left = timeoutNanos;
            while (watchers.stream().anyMatch(one -> one.lacks(version)) && left > 0) {
                left = acked.awaitNanos(left);
            }
            awaitPatiently(version);
            for (Watcher one : watchers) {
                one.isSlow |= one.shown < version;
            }
            return watchers.stream().noneMatch(one -> one.isSlow);
        } finally {
            lock.unlock();
        }
    }

    @GuardedBy("lock")
    private void awaitPatiently(long version) throws InterruptedException {
        while (true) {
            long now = nanos.getAsLong();
            List<Watcher> late = watchers.stream()
                    .filter(one -> one.lacks(version) && one.patienceNanos(now) > 0)
                    .toList();
            if (late.isEmpty()) {
                return;
            }
            long wait = late.stream().mapToLong(one -> one.patienceNanos).min().orElseThrow();
            long waited = wait - acked.awaitNanos(wait);
            late.forEach(one -> one.patienceNanos -= waited);
        }
    }
}
