package io.millrace.broker.metadata.routing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowableOfType;

import io.millrace.broker.access.Caller;
import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImageTest;
import io.millrace.broker.metadata.image.TopicChanges;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.replication.Leadership;
import io.millrace.replication.Leadership.Role;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicReference;
import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.Test;

class PartitionsTest {
    private static final ClusterImage FORMED = ClusterImageTest.formed(1);
    private static final ClusterImage WITH_TOPIC = withTopic();

    private static ClusterImage withTopic() {
        ClusterImage.NewTopic topic = ClusterImageTest.topic(1, "t", 1);
        ClusterImage created = ClusterImageTest.changed(TopicChanges.create(FORMED, topic));
        return ClusterImageTest.changed(TopicChanges.ready(created, topic.id()));
    }

    private static ErrorCode refusal(ThrowingCallable call) {
        return catchThrowableOfType(FaultException.class, call).fault().code();
    }

    @Test
    void aStandaloneBrokerKnowsWhatDoesNotExistOnceItsMetadataLogIsApplied() {
        AtomicReference<Leadership> metadata = new AtomicReference<>(new Leadership(3, Role.ELECTED, "b1-1"));
        Partitions partitions = new Partitions(() -> FORMED, shard -> null, Routes.alone(1, shard -> metadata.get()));
        assertThat(partitions.isCurrent()).isFalse();
        assertThat(refusal(() -> partitions.topic(Caller.BROKER, "t"))).isEqualTo(ErrorCode.SHARD_UNAVAILABLE);
        assertThat(refusal(() -> partitions.anyTopic(Caller.BROKER, "t"))).isEqualTo(ErrorCode.SHARD_UNAVAILABLE);
        assertThat(refusal(() -> partitions.currentImage("group/g"))).isEqualTo(ErrorCode.SHARD_UNAVAILABLE);

        metadata.set(new Leadership(3, Role.LEADING, "b1-1"));
        assertThat(partitions.isCurrent()).isTrue();
        assertThat(refusal(() -> partitions.topic(Caller.BROKER, "t"))).isEqualTo(ErrorCode.UNKNOWN_TOPIC);
        assertThat(refusal(() -> partitions.anyTopic(Caller.BROKER, "t"))).isEqualTo(ErrorCode.UNKNOWN_TOPIC);
        assertThat(partitions.currentImage("group/g")).isSameAs(FORMED);
    }

    @Test
    void aPartitionIsUnknownOnlyInCurrentMetadata() {
        AtomicBoolean isCurrent = new AtomicBoolean();
        Partitions partitions = member(isCurrent, new AtomicBoolean());
        List<ThrowingCallable> calls = List.of(
                () -> partitions.place(Caller.BROKER, null, "t", 5),
                () -> partitions.placeToRead(Caller.BROKER, null, "t", 5, any -> true),
                () -> partitions.placeToWrite(Caller.BROKER, null, "t", 5));
        assertThat(calls).map(PartitionsTest::refusal).containsOnly(ErrorCode.SHARD_UNAVAILABLE);

        isCurrent.set(true);
        assertThat(calls).map(PartitionsTest::refusal).containsOnly(ErrorCode.UNKNOWN_PARTITION);
    }

    @Test
    void aStartingMemberDescribesNoTopicByItsStoredMetadata() {
        AtomicBoolean isStarting = new AtomicBoolean(true);
        Partitions partitions = member(new AtomicBoolean(), isStarting);
        assertThat(refusal(() -> partitions.topic(Caller.BROKER, "t"))).isEqualTo(ErrorCode.SHARD_UNAVAILABLE);

        isStarting.set(false);
        assertThat(partitions.topic(Caller.BROKER, "t").name()).isEqualTo("t");
    }

    private static Partitions member(AtomicBoolean isCurrent, AtomicBoolean isStarting) {
        return new Partitions(
                () -> WITH_TOPIC,
                shard -> null,
                Routes.inCluster(
                        1, shard -> null, new LeaderTable(), () -> WITH_TOPIC, isCurrent::get, isStarting::get));
    }

    /** The metadata log ends between the look at the image and the question whether it is the newest. */
    @Test
    void findsATopicThatCameDuringTheLook() {
        AtomicReference<ClusterImage> image = new AtomicReference<>(FORMED);
        Partitions partitions = new Partitions(image::get, shard -> null, Routes.alone(1, shard -> {
            image.set(WITH_TOPIC);
            return new Leadership(3, Role.LEADING, "b1-1");
        }));
        assertThat(partitions.topic(Caller.BROKER, "t").name()).isEqualTo("t");
    }
}
