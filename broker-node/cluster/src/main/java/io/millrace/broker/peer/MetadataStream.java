package io.millrace.broker.peer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.stub.StreamObserver;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.replica.ImageParts;
import io.millrace.internal.v1.MetadataPart;
import io.millrace.internal.v1.WatchMetadataRequest;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * One stream of the metadata from its leader. It carries the whole image first, and then the changes. This broker confirms
 * each version. Parts arrive on the connection's thread, one after another; any thread may call the other methods.
 */
public final class MetadataStream implements StreamObserver<MetadataPart>, AutoCloseable {
    private final Consumer<ClusterImage> onImage;
    private final Supplier<ClusterImage> replicaImage;
    private final ImageParts parts = new ImageParts();
    private final Object lock = new Object();

    @GuardedBy("lock")
    private @Nullable StreamObserver<WatchMetadataRequest> requests;

    private volatile boolean hasImage;
    private volatile boolean isEnded;

    /**
     * @param onImage makes an image visible on this broker before it returns; must not block
     * @param replicaImage returns the image of this broker's replica; {@link ClusterImage#EMPTY} if it has none
     */
    public MetadataStream(Consumer<ClusterImage> onImage, Supplier<ClusterImage> replicaImage) {
        this.onImage = onImage;
        this.replicaImage = replicaImage;
    }

    /** Sends the first request of the call that carries this stream. */
    public void begin(StreamObserver<WatchMetadataRequest> call) {
        synchronized (lock) {
            requests = call;
            confirm(-1);
        }
    }

    @GuardedBy("lock")
    private void confirm(long version) {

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

    /** Whether the stream is open and has received an image. */
    public boolean isCurrent() {
        return hasImage && !isEnded;
    }

    public boolean isEnded() {
        return isEnded;
    }

    @Override
    public void onNext(MetadataPart part) {
        parts.share(replicaImage.get());
        ClusterImage image = parts.add(part);
        if (image != null) {
            onImage.accept(image);
            parts.share(replicaImage.get());
            hasImage = true;
            synchronized (lock) {
                confirm(image.version());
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
