package io.millrace.broker.peer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.stub.StreamObserver;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.replica.ImageParts;
import io.millrace.internal.v1.MetadataPart;
import io.millrace.internal.v1.WatchMetadataRequest;
import org.jspecify.annotations.Nullable;

/**
 * One stream of the metadata from its leader. Images arrive on the connection's thread, one after another; any thread
 * may call {@link #close}.
 */
public final class MetadataStream implements StreamObserver<MetadataPart>, AutoCloseable {
    /** Receives the events of the stream. Must not block. */
    public interface Listener {
        /** Shows the image, which is visible on this broker once this returns. */
        void image(ClusterImage image);

        /** Returns the image that this broker shows, which may be that of its own replica. */
        ClusterImage shown();

        void ended();
    }

    private final Listener listener;
    private final ImageParts parts = new ImageParts();
    private final Object lock = new Object();

    @GuardedBy("lock")
    private @Nullable StreamObserver<WatchMetadataRequest> requests;

    private volatile boolean hasImage;
    private volatile boolean isEnded;

    MetadataStream(Listener listener) {
        this.listener = listener;
    }

    void begin(StreamObserver<WatchMetadataRequest> call) {
        synchronized (lock) {
            requests = call;
        }
        say(-1);
    }

    private void say(long version) {
        synchronized (lock) {
            try {
                StreamObserver<WatchMetadataRequest> call = requests;
                if (call != null && !isEnded) {
                    call.onNext(WatchMetadataRequest.newBuilder()
                            .setVersion(version)
                            .setTakesChanges(true)
                            .build());
                }
            } catch (IllegalStateException e) {
                // The stream has ended; onError reports it.
                isEnded = true;
            }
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
        ClusterImage image = parts.add(part);
        if (image != null) {
            listener.image(image);
            parts.share(listener.shown());
            hasImage = true;
            say(image.version());
        }
    }

    @Override
    public void onError(Throwable failure) {
        isEnded = true;
        listener.ended();
    }

    @Override
    public void onCompleted() {
        isEnded = true;
        listener.ended();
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
