package io.millrace.broker.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.access.Rule;
import io.millrace.broker.leader.CallClock;
import io.millrace.broker.metadata.image.AccessChanges;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImageTest;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.replica.ImageParts;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.internal.v1.MetadataPart;
import io.millrace.internal.v1.WatchMetadataRequest;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

final class MetadataWatchersTest {
    private final ClusterImage image = ClusterImageTest.changed(AccessChanges.putRules(
            ClusterImageTest.changed(ClusterImageTest.formed(1).raiseFormats(Formats.OLDEST)),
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
        MetadataWatchers watchers =
                new MetadataWatchers(newest::get, Runnable::run, new PeerErrors(1), System::nanoTime);
        Queue<MetadataPart> parts = new ArrayDeque<>();
        Collected<MetadataPart> received = new Collected<>(parts);
        watchers.add(4, received, () -> before.equals(newest.get()) ? null : removal)
                .onNext(WatchMetadataRequest.newBuilder().setVersion(-1).build());
        assertThat(received.failure()).isNull();

        newest.set(image); // the broker has not shown the first image
        watchers.changed();
        assertThat(last(parts)).isEqualTo(image.withoutAccess());
        assertThat(received.failure()).hasMessageContaining("was removed");
    }

    @Test
    void aChangeWaitsForTheNewestStreamOfABroker() {
        CallClock stopped = new CallClock() {
            @Override
            public long getAsLong() {
                return 0;
            }

            @Override
            public CompletableFuture<Boolean> after(long delayNanos) {
                return new CompletableFuture<>();
            }
        };
        MetadataWatchers watchers = new MetadataWatchers(() -> image, Runnable::run, new PeerErrors(1), stopped);
        CompletableFuture<Boolean> shown = watchers.shown(1, 1, () -> Set.of(2));
        var lost = watchers.add(2, new Collected<>(new ArrayDeque<>()), () -> null);
        var newest = watchers.add(2, new Collected<>(new ArrayDeque<>()), () -> null);

        lost.onError(new IllegalStateException("closed"));
        newest.onNext(WatchMetadataRequest.newBuilder().setVersion(0).build());
        assertThat(shown).isNotDone();

        newest.onNext(WatchMetadataRequest.newBuilder().setVersion(1).build());
        assertThat(shown).isDone();
    }

    private @Nullable ClusterImage received() {
        Queue<MetadataPart> parts = new ArrayDeque<>();
        Collected<MetadataPart> received = new Collected<>(parts);
        new MetadataWatchers(() -> image, Runnable::run, new PeerErrors(1), System::nanoTime)
                .add(4, received, () -> null)
                .onNext(WatchMetadataRequest.getDefaultInstance());
        return last(parts);
    }

    private static @Nullable ClusterImage last(Queue<MetadataPart> parts) {
        ImageParts joined = new ImageParts();
        ClusterImage last = null;
        for (MetadataPart part : parts) {
            last = joined.add(part);
        }
        return last;
    }
}
