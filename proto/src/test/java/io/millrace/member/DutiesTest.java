package io.millrace.member;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.testing.Seeds;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;
import org.junit.jupiter.api.Test;

class DutiesTest {

    private static Duty duty(int partition, long epoch) {
        return new Duty(new PartitionId("t", partition), ByteString.copyFromUtf8("id"), epoch, false);
    }

    @Test
    void followsItsCoordinator() {
        Duties duties = new Duties();
        duties.assign(List.of(duty(0, 1), duty(1, 1)));
        duties.revoke(List.of(duty(0, 1), duty(1, 7)));
        assertThat(duties.all()).containsExactly(duty(0, 1).revoked(true), duty(1, 1));
        duties.assign(List.of(duty(0, 1)));
        assertThat(duties.all()).containsExactly(duty(0, 1), duty(1, 1));
        assertThat(duties.end(duty(0, 1))).isTrue();
        duties.assign(List.of(duty(0, 1)));
        assertThat(duties.all()).containsExactly(duty(1, 1));
        duties.welcome(List.of());
        assertThat(duties.all()).isEmpty();
        duties.assign(List.of(duty(0, 2)));
        assertThat(duties.all()).containsExactly(duty(0, 2));
    }

    /** Messages come late, twice and in any order of partitions: what is owned never goes back to an epoch that was given up. */
    @Seeds(100)
    void neverTakesUpAnEpochAgain(long seed) {
        Random random = new Random(seed);
        Duties duties = new Duties();
        List<Duty> said = new ArrayList<>();
        long[] ended = new long[3];
        long[] epochs = new long[3];
        for (int i = 0; i < 300; i++) {
            int partition = random.nextInt(3);
            Duty next = duty(partition, random.nextInt(3) == 0 ? ++epochs[partition] : Math.max(1, epochs[partition]));
            epochs[partition] = next.epoch();
            said.add(next);
            Duty any = said.get(random.nextInt(said.size()));
            switch (random.nextInt(4)) {
                case 0 -> duties.assign(List.of(next));
                case 1 -> duties.assign(List.of(any));
                case 2 -> duties.revoke(List.of(any));
                default -> {
                    int number = any.partition().partition();
                    if (duties.end(any)) {
                        assertThat(any.epoch()).isGreaterThan(ended[number]);
                        ended[number] = any.epoch();
                    }
                }
            }
            assertThat(duties.all())
                    .allMatch(each -> each.epoch() > ended[each.partition().partition()])
                    .extracting(each -> each.partition().partition())
                    .doesNotHaveDuplicates();
        }
    }
}
