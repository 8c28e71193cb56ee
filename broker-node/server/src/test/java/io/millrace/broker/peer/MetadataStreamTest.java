package io.millrace.broker.peer;

import static io.millrace.broker.metadata.image.ClusterImageTest.changed;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.stub.StreamObserver;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImageTest;
import io.millrace.broker.metadata.replica.MetadataView;
import io.millrace.internal.v1.MetadataPart;
import io.millrace.internal.v1.WatchMetadataRequest;
import io.millrace.testing.Seeds;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

/** Both ends of a stream of the metadata. The test decides when messages arrive, and when the replica applies an entry. */
final class MetadataStreamTest {
    /** The image after each entry of the log. */
    private final List<ClusterImage> log = new ArrayList<>(List.of(ClusterImageTest.formed(2)));

    private int appliedByLeader;
    private int appliedByReplica;

    private final Queue<WatchMetadataRequest> requests = new ArrayDeque<>();
    private final Queue<MetadataPart> parts = new ArrayDeque<>();
    private final Queue<Runnable> checks = new ArrayDeque<>();
    private int streamedTopics;

    private final MetadataView view = new MetadataView(() -> {});
    private final MetadataWatchers watchers =
            new MetadataWatchers(() -> log.get(appliedByLeader), Runnable::run, new PeerErrors(1));
    private final StreamObserver<WatchMetadataRequest> leader = watchers.add(new Collected<>(parts), () -> null);
    private final MetadataStream stream = new MetadataStream(new MetadataStream.Listener() {
        @Override
        public void image(ClusterImage image) {
            assertThat(log).contains(image);
            show(image);
        }

        @Override
        public ClusterImage shown() {
            return view.image();
        }

        @Override
        public long replicaVersion() {
            return log.get(appliedByReplica).version();
        }

        @Override
        public void afterGrace(Runnable check) {
            checks.add(check);
        }
    });

    private void show(ClusterImage image) {
        view.offer(image);
        stream.advanced();
    }

    private void begin() {
        stream.begin(new Collected<>(requests));
    }

    /** Commits an entry that creates a topic, or deletes it if it exists. */
    private void commit(long topic) {
        ClusterImage last = log.get(log.size() - 1);
        UUID id = ClusterImageTest.topic(topic, "any", 1).id();
        log.add(
                last.topic(id) == null
                        ? changed(last.create(ClusterImageTest.topic(topic, "topic-" + topic, 1)))
                        : changed(changed(last.delete(id)).gone(id)));
    }

    private void leaderApplies() {
        appliedByLeader = Math.min(log.size() - 1, appliedByLeader + 1);
        watchers.changed();
    }

    private void replicaApplies() {
        appliedByReplica = Math.min(log.size() - 1, appliedByReplica + 1);
        show(log.get(appliedByReplica));
    }

    private void requestArrives() {
        if (!requests.isEmpty()) {
            leader.onNext(requests.remove());
        }
    }

    private void partArrives() {
        if (!parts.isEmpty()) {
            streamedTopics += parts.element().getTopicsCount();
            stream.onNext(parts.remove());
        }
    }

    private void graceEnds() {
        if (!checks.isEmpty()) {
            checks.remove().run();
        }
    }

    private void settle() {
        while (!requests.isEmpty() || !parts.isEmpty() || !checks.isEmpty()) {
            requestArrives();
            partArrives();
            graceEnds();
        }
    }

    private void assertShownAndConfirmed() throws InterruptedException {
        ClusterImage newest = log.get(appliedByLeader);
        assertThat(view.image()).isEqualTo(newest);
        assertThat(watchers.awaitShown(newest.version(), TimeUnit.MILLISECONDS.toNanos(1)))
                .isTrue();
    }

    /** Commits topics that the replica applies before the grace period ends. */
    private void keepUp(int from, int to) throws InterruptedException {
        for (int topic = from; topic < to; topic++) {
            commit(topic);
            leaderApplies();
            partArrives();
            replicaApplies();
            settle();
            assertShownAndConfirmed();
        }
    }

    @Test
    void noTopicsAreStreamedWhileTheReplicaKeepsUp() throws InterruptedException {
        begin();
        settle();
        keepUp(0, 10);
        assertThat(streamedTopics).isZero();
    }

    @Test
    void onlyTheMissingChangesAreStreamedWhileTheReplicaLags() throws InterruptedException {
        begin();
        settle();
        keepUp(0, 10);

        for (int topic = 10; topic < 13; topic++) {
            commit(topic);
            leaderApplies();
            settle();
            assertShownAndConfirmed();
        }
        assertThat(streamedTopics).isEqualTo(3);

        commit(13);
        leaderApplies();
        while (appliedByReplica < appliedByLeader) {
            replicaApplies();
        }
        settle();
        keepUp(14, 20);
        assertThat(streamedTopics).as("after the replica has caught up").isEqualTo(4);
    }

    @Seeds(200)
    void theNewestImageIsShownInAnyOrderOfEvents(long seed) throws InterruptedException {
        Random random = new Random(seed);
        List<Runnable> events = List.of(
                () -> commit(random.nextInt(4)),
                this::leaderApplies,
                this::leaderApplies,
                this::replicaApplies,
                this::replicaApplies,
                this::requestArrives,
                this::requestArrives,
                this::partArrives,
                this::partArrives,
                this::graceEnds);
        begin();
        for (int round = 0; round < 20; round++) {
            for (int i = random.nextInt(30); i > 0; i--) {
                events.get(random.nextInt(events.size())).run();
            }
            while (appliedByLeader < log.size() - 1) {
                leaderApplies();
            }
            settle();
            assertShownAndConfirmed();
        }
    }
}
