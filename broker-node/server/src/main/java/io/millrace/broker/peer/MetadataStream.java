package io.millrace.broker.peer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.stub.StreamObserver;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.replica.ImageParts;
import io.millrace.internal.v1.MetadataPart;
import io.millrace.internal.v1.WatchMetadataRequest;
import org.jspecify.annotations.Nullable;

/**
 * One stream of the metadata from its leader. While this broker's own replica keeps up, the stream only carries
 * versions: the leader announces them, and this broker confirms them. If the replica does not reach an announced version
 * within a grace period, the stream carries the changes again. Parts arrive on the connection's thread, one after another;
 * any thread may call the other methods.
 */
public final class MetadataStream implements StreamObserver<MetadataPart>, AutoCloseable {
    /** Receives the events of the stream. Must not block. */
    public interface Listener {
        /** Shows the image, which is visible on this broker once this returns. */
        void image(ClusterImage image);

        /** Returns the image that this broker shows, which may be that of its own replica. */
        ClusterImage shown();

        /** Returns the version of this broker's replica; -1: it has none. */
        long replicaVersion();

        /** Runs a check after the grace period. */
        void afterGrace(Runnable check);
    }

    private final Listener listener;
    private final Object lock = new Object();

    @GuardedBy("lock")
    private @Nullable StreamObserver<WatchMetadataRequest> requests;

    @GuardedBy("lock")
    private boolean followsReplica;

    /** The last version that was sent to the leader. */
    @GuardedBy("lock")
    private long confirmed = -1;

    private volatile ImageParts parts = new ImageParts();
    private volatile boolean hasImage;
    private volatile boolean isEnded;

    MetadataStream(Listener listener) {
        this.listener = listener;
    }

    void begin(StreamObserver<WatchMetadataRequest> call) {
        synchronized (lock) {
            requests = call;
            confirm(-1);
        }
    }

    @GuardedBy("lock")
    private void confirm(long version) {
        confirmed = version;
        try {
            StreamObserver<WatchMetadataRequest> call = requests;
            if (call != null && !isEnded) {
                call.onNext(WatchMetadataRequest.newBuilder()
                        .setVersion(version)
                        .setTakesChanges(true)
                        .setFollowsReplica(followsReplica)
                        .build());
            }
        } catch (IllegalStateException e) {
            // The stream has ended; onError reports it.
            isEnded = true;
        }
    }

    /** Whether the stream is open and has received an image. */
    public boolean isCurrent() {
        return hasImage && !isEnded;
    }

    public boolean isEnded() {
        return isEnded;
    }

    @Override
    public void onNext(MetadataPart part) {
        if (part.getAnnouncement()) {
            long version = part.getVersion();
            if (listener.shown().version() < version) {
                listener.afterGrace(() -> requestChangesUnlessShown(version));
            }
            return;
        }
        ImageParts joining = parts;
        ClusterImage image = joining.add(part);
        if (image != null) {
            listener.image(image);
            joining.share(listener.shown());
            hasImage = true;
            received(image.version());
        }
    }

    private void received(long version) {
        synchronized (lock) {
            followsReplica = listener.replicaVersion() >= version;
            if (followsReplica) {
                parts = new ImageParts(); // releases the streamed topics
            }
            confirm(followsReplica ? listener.shown().version() : version);
        }
    }

    /** Confirms the version that this broker shows now, if it follows its replica. Does not block. */
    public void advanced() {
        synchronized (lock) {
            long version = listener.shown().version();
            if (followsReplica && version > confirmed) {
                confirm(version);
            }
        }
    }

    private void requestChangesUnlessShown(long announced) {
        synchronized (lock) {
            ClusterImage shown = listener.shown();
            if (followsReplica && shown.version() < announced) {
                followsReplica = false;
                parts = new ImageParts(shown);
                confirm(shown.version());
            }
        }
    }

    @Override
    public void onError(Throwable failure) {
        isEnded = true;
    }

    @Override
    public void onCompleted() {
        isEnded = true;
    }

    @Override
    public void close() {
        synchronized (lock) {
            try {
                StreamObserver<WatchMetadataRequest> call = requests;
                if (call != null && !isEnded) {
                    isEnded = true;
                    call.onError(new IllegalStateException("closed"));
                }
            } catch (IllegalStateException e) {
                isEnded = true;
            }
        }
    }
}
