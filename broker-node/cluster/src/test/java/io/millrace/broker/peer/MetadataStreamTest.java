package io.millrace.broker.peer;

import static io.millrace.broker.metadata.image.ClusterImageTest.changed;
import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.stub.StreamObserver;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImageTest;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicChanges;
import io.millrace.broker.metadata.replica.MetadataView;
import io.millrace.internal.v1.MetadataPart;
import io.millrace.internal.v1.WatchMetadataRequest;
import io.millrace.testing.Seeds;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.List;
import java.util.Queue;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import org.junit.jupiter.api.Test;

/** Both ends of a stream of the metadata. The test decides when messages arrive, and when the replica applies an entry. */
final class MetadataStreamTest {
    /** The image after each entry of the log. */
    private final List<ClusterImage> log = new ArrayList<>(List.of(ClusterImageTest.formed(2)));

    /** Equal images that share no topics with the leader's. */
    private final List<ClusterImage> replicaLog = new ArrayList<>(log);

    private int appliedByLeader;
    private int appliedByReplica;

    private final Queue<WatchMetadataRequest> requests = new ArrayDeque<>();
    private final Queue<MetadataPart> parts = new ArrayDeque<>();
    private int streamedTopics;

    private final MetadataView view = new MetadataView(() -> {});
    private final MetadataWatchers watchers =
            new MetadataWatchers(() -> log.get(appliedByLeader), Runnable::run, new PeerErrors(1), System::nanoTime);
    private final StreamObserver<WatchMetadataRequest> leader = watchers.add(2, new Collected<>(parts), () -> null);
    private final MetadataStream stream = new MetadataStream(
            image -> {
                assertThat(log).contains(image);
                view.offer(image);
            },
            () -> replicaLog.get(appliedByReplica));

    private void begin() {
        stream.begin(new Collected<>(requests));
    }

    /** Commits an entry that creates a topic, or deletes it if it exists. */
    private void commit(long topic) {
        UUID id = ClusterImageTest.topic(topic, "any", 1).id();
        for (List<ClusterImage> images : List.of(log, replicaLog)) {
            ClusterImage last = images.get(images.size() - 1);
            images.add(
                    last.topic(id) == null
                            ? changed(TopicChanges.create(last, ClusterImageTest.topic(topic, "topic-" + topic, 1)))
                            : changed(TopicChanges.gone(changed(TopicChanges.delete(last, id)), id)));
        }
    }

    private void leaderApplies() {
        appliedByLeader = Math.min(log.size() - 1, appliedByLeader + 1);
        watchers.changed();
    }

    private void replicaApplies() {
        appliedByReplica = Math.min(log.size() - 1, appliedByReplica + 1);
        view.offer(replicaLog.get(appliedByReplica));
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

    private void settle() {
        while (!requests.isEmpty() || !parts.isEmpty()) {
            requestArrives();
            partArrives();
        }
    }

    private void assertShownAndConfirmed() {
        ClusterImage newest = log.get(appliedByLeader);
        assertThat(view.image()).isEqualTo(newest);
        assertThat(watchers.shown(newest.version(), 1, Set::of)).isDone();
    }

    @Test
    void eachTopicIsStreamedOnceAndSharedWithTheReplica() {
        begin();
        settle();
        for (int topic = 0; topic < 10; topic++) {
            commit(topic);
            leaderApplies();
            settle();
            assertShownAndConfirmed();
            replicaApplies();
        }

        assertThat(streamedTopics).isEqualTo(10);
        List<Topic> stored = replicaLog.get(9).topics().all();
        assertThat(stored)
                .hasSize(9)
                .allSatisfy(topic -> assertThat(view.image().topic(topic.id())).isSameAs(topic));
    }

    @Seeds(200)
    void theNewestImageIsShownInAnyOrderOfEvents(long seed) {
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
                this::partArrives);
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
