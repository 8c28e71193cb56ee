package io.millrace.broker.group.state;

import static io.millrace.broker.group.state.AssignmentTest.member;
import static io.millrace.broker.group.state.AssignmentTest.sizes;
import static io.millrace.broker.group.state.AssignmentTest.topic;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.group.state.Assignment.Member;
import io.millrace.replication.state.PartitionId;
import java.lang.management.ManagementFactory;
import java.time.Duration;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** One thread coordinates all groups of a broker, so no assignment may take long. */
class LargeAssignmentTest {
    private static final int PARTITIONS = 10_000;

    /** This leaves room for code that is not compiled yet. A scan for each move takes several times as long. */
    private static final Duration MAX_CPU_TIME = Duration.ofMillis(1500);

    @ParameterizedTest
    @CsvSource({"1, 2, true", "1, 1000, true", "1, 1000, false", "100, 1000, true", "2500, 2, true", "10000, 2, true"})
    void dividesTenThousandPartitionsQuickly(int topics, int memberCount, boolean hasOneOwner) {
        int[] counts = new int[topics];
        Arrays.fill(counts, PARTITIONS / topics);
        Set<UUID> all =
                Set.copyOf(IntStream.range(0, topics).mapToObj(i -> topic(i)).collect(Collectors.toSet()));
        List<Member> members = IntStream.range(0, memberCount)
                .mapToObj(i -> new Member(member(i), all, "rack" + i % 3))
                .toList();
        Map<PartitionId, String> racks = new HashMap<>();
        Map<PartitionId, Long> lags = new HashMap<>();
        Map<PartitionId, UUID> before = new HashMap<>();
        for (PartitionId partition : AssignmentTest.partitions(counts)) {
            racks.put(partition, "rack" + partition.number() % 3);
            lags.put(partition, 7L);
            if (hasOneOwner) {
                before.put(partition, member(0));
            }
        }

        assertThat(sizes(members, timed(() -> Assignment.target(members, racks, before)))
                        .values())
                .containsOnly(PARTITIONS / memberCount);
        assertThat(sizes(members, timed(() -> LagAssignment.target(members, lags, before)))
                        .values())
                .containsOnly(PARTITIONS / memberCount);
    }

    private static Map<PartitionId, UUID> timed(Supplier<Map<PartitionId, UUID>> assignment) {
        long began = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        Map<PartitionId, UUID> owners = assignment.get();
        assertThat(Duration.ofNanos(ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - began))
                .isLessThan(MAX_CPU_TIME);
        return owners;
    }
}
