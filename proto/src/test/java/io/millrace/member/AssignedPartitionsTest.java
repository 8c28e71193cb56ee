package io.millrace.member;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.testing.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class AssignedPartitionsTest {

    private static AssignedPartition assigned(int partition, long epoch) {
        return new AssignedPartition(new PartitionId("t", partition), ByteString.copyFromUtf8("id"), epoch, false);
    }

    @Test
    void followsItsCoordinator() {
        AssignedPartitions partitions = new AssignedPartitions();
        partitions.assign(List.of(assigned(0, 1), assigned(1, 1)));
        partitions.revoke(List.of(assigned(0, 1), assigned(1, 7)));
        assertThat(partitions.all()).containsExactly(assigned(0, 1).revoked(true), assigned(1, 1));
        partitions.assign(List.of(assigned(0, 1)));
        assertThat(partitions.all()).containsExactly(assigned(0, 1), assigned(1, 1));
        assertThat(partitions.end(assigned(0, 1))).isTrue();
        partitions.assign(List.of(assigned(0, 1)));
        assertThat(partitions.all()).containsExactly(assigned(1, 1));
        partitions.welcome(List.of());
        assertThat(partitions.all()).isEmpty();
        partitions.assign(List.of(assigned(0, 2)));
        assertThat(partitions.all()).containsExactly(assigned(0, 2));
    }

    /** Messages come late, twice and in any order of partitions: what is owned never goes back to an epoch that was given up. */
    @Seeds(100)
    void neverTakesUpAnEpochAgain(long seed) {
        Random random = new Random(seed);
        AssignedPartitions partitions = new AssignedPartitions();
        List<AssignedPartition> said = new ArrayList<>();
        long[] ended = new long[3];
        long[] epochs = new long[3];
        for (int i = 0; i < 300; i++) {
            int partition = random.nextInt(3);
            AssignedPartition next =
                    assigned(partition, random.nextInt(3) == 0 ? ++epochs[partition] : Math.max(1, epochs[partition]));
            epochs[partition] = next.epoch();
            said.add(next);
            AssignedPartition any = said.get(random.nextInt(said.size()));
            switch (random.nextInt(4)) {
                case 0 -> partitions.assign(List.of(next));
                case 1 -> partitions.assign(List.of(any));
                case 2 -> partitions.revoke(List.of(any));
                default -> {
                    int number = any.partition().partition();
                    if (partitions.end(any)) {
                        assertThat(any.epoch()).isGreaterThan(ended[number]);
                        ended[number] = any.epoch();
                    }
                }
            }
            assertThat(partitions.all())
                    .allMatch(each -> each.epoch() > ended[each.partition().partition()])
                    .extracting(each -> each.partition().partition())
                    .doesNotHaveDuplicates();
        }
    }
}
