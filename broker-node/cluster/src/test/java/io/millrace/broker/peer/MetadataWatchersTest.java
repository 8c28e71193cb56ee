package io.millrace.broker.peer;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Context;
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
import io.millrace.testing.FullStage;
import java.util.ArrayDeque;
import java.util.List;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongConsumer;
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
        MetadataWatchers watchers =
                new MetadataWatchers(newest::get, Runnable::run, new PeerErrors(1), System::nanoTime);
        Queue<MetadataPart> parts = new ArrayDeque<>();
        Collected<MetadataPart> received = new Collected<>(parts);
        watchers.add(received, () -> before.equals(newest.get()) ? null : removal)
                .onNext(WatchMetadataRequest.newBuilder().setVersion(-1).build());
        assertThat(received.failure()).isNull();

        newest.set(image); // the broker has not shown the first image
        watchers.changed();
        assertThat(last(parts)).isEqualTo(image.withoutAccess());
        assertThat(received.failure()).hasMessageContaining("was removed");
    }

    @Test
    @FullStage
    void aChangeWaitsForASlowBrokerUntilItsPatienceIsUsedUp() throws Exception {
        AtomicLong nanos = new AtomicLong();
        MetadataWatchers watchers = new MetadataWatchers(() -> image, Runnable::run, new PeerErrors(1), nanos::get);
        var slow = watchers.add(new Collected<>(new ArrayDeque<>()), () -> null);
        LongConsumer shows = version -> slow.onNext(
                WatchMetadataRequest.newBuilder().setVersion(version).build());
        Executor later = CompletableFuture.delayedExecutor(50, TimeUnit.MILLISECONDS);
        shows.accept(0);

        later.execute(() -> shows.accept(1));
        assertThat(watchers.awaitShown(1, 0)).isTrue();
        assertThat(watchers.awaitShown(2, 0)).as("a broker that never shows it").isFalse();
        shows.accept(2);
        assertThat(watchers.awaitShown(3, 0)).isFalse();

        shows.accept(3);
        nanos.addAndGet(MetadataWatchers.PERIOD_NANOS);
        later.execute(() -> shows.accept(4));
        assertThat(watchers.awaitShown(4, 0)).isTrue();
    }

    private @Nullable ClusterImage received() {
        Queue<MetadataPart> parts = new ArrayDeque<>();
        Collected<MetadataPart> received = new Collected<>(parts);
        new MetadataWatchers(() -> image, Runnable::run, new PeerErrors(1), System::nanoTime)
                .add(received, () -> null)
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
