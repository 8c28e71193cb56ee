package io.millrace.broker.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import io.grpc.stub.ServerCallStreamObserver;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.access.Rule;
import io.millrace.broker.metadata.image.AccessChanges;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImageTest;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.replica.ImageParts;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.internal.v1.MetadataPart;
import io.millrace.internal.v1.WatchMetadataRequest;
import java.util.List;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class MetadataWatchersTest {
    private final ClusterImage image = ClusterImageTest.changed(AccessChanges.putRules(
            ClusterImageTest.changed(ClusterImageTest.formed(1).raiseFormats(Formats.SECOND)),
            List.of(new Rule(
                    Rule.Effect.ALLOW, "user:ann", Rule.ANY, Resource.Kind.TOPIC, "orders", false, Operation.READ))));

    @Test
    void onlyBrokersWithACertificateReceiveUsersAndRules() throws Exception {
        assertThat(CallerCertificate.certified(Context.current(), true).call(this::received))
                .isEqualTo(image);
        assertThat(received()).isEqualTo(image.withoutAccess()).isNotEqualTo(image);
    }

    @Test
    void theStreamOfARemovedBrokerEndsAfterTheImageThatRemovesIt() {
        ClusterImage before = ClusterImageTest.formed(1);
        AtomicReference<ClusterImage> newest = new AtomicReference<>(before);
        Fault removal = Fault.of(ErrorCode.STALE_BROKER, "broker/4", "Broker 4 was removed.");
        MetadataWatchers watchers = new MetadataWatchers(newest::get, Runnable::run, new PeerErrors(1));
        Received received = new Received();
        watchers.add(received, () -> before.equals(newest.get()) ? null : removal)
                .onNext(WatchMetadataRequest.newBuilder().setVersion(-1).build());
        assertThat(received.failure).isNull();

        newest.set(image); // the broker has not shown the first image
        watchers.changed();
        assertThat(received.image).isEqualTo(image.withoutAccess());
        assertThat(received.failure).hasMessageContaining("was removed");
    }

    private @Nullable ClusterImage received() {
        Received received = new Received();
        new MetadataWatchers(() -> image, Runnable::run, new PeerErrors(1))
                .add(received, () -> null)
                .onNext(WatchMetadataRequest.getDefaultInstance());
        return received.image;
    }

    private static final class Received extends ServerCallStreamObserver<MetadataPart> {
        private final ImageParts parts = new ImageParts();
        private @Nullable ClusterImage image;
        private @Nullable Throwable failure;

        @Override
        public void onNext(MetadataPart part) {
            image = parts.add(part);
        }

        @Override
        public void onError(Throwable why) {
            failure = why;
        }

        @Override
        public void onCompleted() {}

        @Override
        public boolean isCancelled() {
            return false;
        }

        @Override
        public void setOnCancelHandler(Runnable handler) {}

        @Override
        public void setCompression(String compression) {}

        @Override
        public boolean isReady() {
            return true;
        }

        @Override
        public void setOnReadyHandler(Runnable handler) {}

        @Override
        public void request(int count) {}

        @Override
        public void setMessageCompression(boolean enable) {}

        @Override
        public void disableAutoInboundFlowControl() {}
    }
}
