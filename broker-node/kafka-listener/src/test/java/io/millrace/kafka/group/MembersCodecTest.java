package io.millrace.kafka.group;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Lists;
import com.google.protobuf.ByteString;
import io.millrace.internal.v1.GroupMembers;
import io.millrace.kafka.group.state.ConsumerGroup;
import io.millrace.kafka.group.state.ConsumerHeartbeat;
import io.millrace.kafka.group.state.ConsumerMember;
import io.millrace.kafka.group.state.ConsumerSnapshot;
import io.millrace.kafka.group.state.NamedPartition;
import io.millrace.kafka.group.state.OwnedPartitions;
import io.millrace.kafka.group.state.Snapshot;
import io.millrace.kafka.group.state.Target;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.row.MembersRow;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class MembersCodecTest {
    /** A consumer group as formats 3 store it. */
    private static final String GOLDEN =
            "0a08636f6e73756d65722281010a016d1201691a0163220168282d303c4a1b0a01741201011a1000"
                    + "00000000000001000000000000000222010352520806100518012201732a03742e2a320572616e67"
                    + "653a01724201744a180a01741201001a1000000000000000010000000000000002521b0a01741201"
                    + "021a10000000000000000100000000000000022201042a0408081007";

    @Test
    void theStoredFormOfAConsumerGroupDoesNotChange() {
        ConsumerMember member = new ConsumerMember(
                new Snapshot.Member("m", "i", "c", "h", 45, 60, List.of(), ByteString.EMPTY),
                new ConsumerMember.Subscription(Set.of("s"), "t.*", "range", "r"),
                new Target.Share(Set.of("t"), Set.of(partition(0))),
                new OwnedPartitions(6, 5, Map.of(partition(1), 3), Map.of(partition(2), 4)),
                true);
        ConsumerSnapshot group = new ConsumerSnapshot(9, 8, 7, List.of(member));
        byte[] bytes = HexFormat.of().parseHex(GOLDEN);

        assertThat(MembersCodec.encode(group)).isEqualTo(bytes);
        assertThat(MembersCodec.decode(new MembersRow.Stored(9, 1, bytes))).isEqualTo(group);
    }

    @Test
    void aShareGroupDiffersOnlyInItsProtocolType() {
        ConsumerSnapshot group = new ConsumerSnapshot(9, 8, 7, List.of(), true);
        byte[] bytes = HexFormat.of().parseHex("0a0573686172652a0408081007");
        assertThat(MembersCodec.encode(group)).isEqualTo(bytes);
        assertThat(MembersCodec.decode(new MembersRow.Stored(9, 0, bytes))).isEqualTo(group);
    }

    @Test
    void theSizeOfAShareGroupIsIndependentOfItsPartitions() throws Exception {
        List<NamedPartition> all =
                IntStream.range(0, 1_000).mapToObj(MembersCodecTest::partition).toList();
        ConsumerGroup group = new ConsumerGroup(new ConsumerSnapshot(0, 0, 0, List.of(), true), 1, 0);
        var join = new ConsumerHeartbeat("m", "", "", "", 0, 0, Set.of("t"), null, null, null, Set.of());
        group.heartbeat(1, join, 0);
        group.assign(Objects.requireNonNull(Target.compute(group.snapshot(), topic -> all, any -> Set.of())), 0);
        group.heartbeat(2, join, 0);
        ConsumerSnapshot state = group.snapshot();
        byte[] compact = MembersCodec.encode(state);
        // Formats 3 list every partition.
        GroupMembers.Builder withAll = GroupMembers.parseFrom(compact).toBuilder();
        var member = withAll.getMembersBuilder(0);
        for (var topic :
                List.of(member.getTopicsBuilder(0), member.getConsumerBuilder().getTargetBuilder(0))) {
            topic.clearEpochs().clearPartitions().addAllPartitions(Lists.transform(all, NamedPartition::number));
        }
        byte[] listed = withAll.build().toByteArray();

        assertThat(group.heapBytes()).isLessThan(2_000);
        assertThat(compact).hasSizeLessThan(100);
        for (byte[] bytes : List.of(compact, listed)) {
            assertThat(MembersCodec.decode(new MembersRow.Stored(state.generation(), 1, bytes)))
                    .isEqualTo(state);
        }
    }

    private static NamedPartition partition(int number) {
        return new NamedPartition("t", new PartitionId(new UUID(1, 2), number));
    }
}
