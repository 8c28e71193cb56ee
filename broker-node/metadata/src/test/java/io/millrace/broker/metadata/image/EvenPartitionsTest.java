package io.millrace.broker.metadata.image;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.image.Topic.Link;
import io.millrace.broker.metadata.image.Topic.Partition;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class EvenPartitionsTest {
    @Test
    void areTheSamePartitionsHoweverTheyAreKept() {
        for (int count = 1; count <= 100; count++) {
            List<Partition> plain = plain(count);
            List<Partition> even = EvenPartitions.compact(plain);
            assertThat(even).isInstanceOf(EvenPartitions.class).isEqualTo(plain);
            assertThat(plain).isEqualTo(even);
            assertThat(EvenPartitions.compact(even)).isSameAs(even);
        }
    }

    @Test
    void keepOthersAsTheyAre() {
        List<Partition> uneven = plain(3);
        uneven.set(1, new Partition(new KeyRange(7, 8), List.of(), List.of(new Link(1, 0, 0))));
        assertThat(EvenPartitions.compact(uneven))
                .isNotInstanceOf(EvenPartitions.class)
                .isEqualTo(uneven);
        List<Partition> children = plain(2);
        children.set(1, new Partition(children.get(1).keys(), List.of(0), List.of(new Link(1, 0, 0))));
        assertThat(EvenPartitions.compact(children))
                .isNotInstanceOf(EvenPartitions.class)
                .isEqualTo(children);
    }

    private static List<Partition> plain(int count) {
        List<Partition> partitions = new ArrayList<>();
        for (KeyRange keys : KeyRange.divide(count)) {
            int number = partitions.size();
            partitions.add(new Partition(keys, List.of(), List.of(new Link(1 + number % 3, number, 0))));
        }
        return partitions;
    }
}
