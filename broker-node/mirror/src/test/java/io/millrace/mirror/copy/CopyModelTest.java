package io.millrace.mirror.copy;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testing.Seeds;
import java.time.Duration;
import java.util.NavigableMap;
import java.util.Random;

/** Copies from a source with transactions, elections, trims and compaction, while requests and writes fail. */
class CopyModelTest {
    private static final int PARTITIONS = 3;

    @Seeds(50)
    void theCopyHasExactlyTheCommittedRecordsOrHasFailed(long seed) {
        Random random = new Random(seed);
        CopyRig rig = new CopyRig(random, PARTITIONS);
        rig.source.lossPercent = random.nextInt(10);
        rig.logs.forEach(log -> log.failurePercent = random.nextInt(15));
        boolean[] isTruncated = new boolean[PARTITIONS];
        int pace = 2 + random.nextInt(20);
        for (int event = 0; event < 300; event++) {
            int number = random.nextInt(PARTITIONS);
            // Only the first partition may diverge, and the others must not notice.
            if (number == 0 && random.nextInt(30) == 0) {
                isTruncated[0] |= rig.source.partitions.get(0).electUnclean(random);
            }
            change(rig, number, random);
            rig.run(Duration.ofMillis(10L * random.nextInt(pace)));
            if (isTruncated[number]) {
                assertOneHistory(rig.source.partitions.get(number), rig.logs.get(number));
            }
        }

        rig.source.lossPercent = 0;
        for (int i = 0; i < PARTITIONS; i++) {
            rig.logs.get(i).failurePercent = 0;
            rig.logs.get(i).isFull = false;
            for (long producer = 0; producer < 3; producer++) {
                rig.source.partitions.get(i).endTransaction(producer, random.nextBoolean());
            }
        }
        rig.run(Duration.ofSeconds(20));

        for (int i = 0; i < PARTITIONS; i++) {
            if (rig.copies.get(i).progress().failure().isEmpty()) {
                assertEqual(rig.source.partitions.get(i), rig.logs.get(i));
                assertThat(rig.copies.get(i).progress().problem()).isEmpty();
                assertThat(rig.copies.get(i).behindMillis()).isLessThan(1_000);
            } else {
                assertThat(isTruncated[i])
                        .as(rig.copies.get(i).progress().failure())
                        .isTrue();
            }
        }
    }

    private static void change(CopyRig rig, int number, Random random) {
        SimulatedPartition source = rig.source.partitions.get(number);
        int choice = random.nextInt(100);
        if (choice < 25) {
            source.produce(1 + random.nextInt(4));
        } else if (choice < 55) {
            source.produce(random.nextInt(3), 1 + random.nextInt(4));
        } else if (choice < 80) {
            source.endTransaction(random.nextInt(3), random.nextBoolean());
        } else if (choice < 86) {
            source.elect(random.nextInt(2));
        } else if (choice < 89) {
            source.trim(
                    random.nextBoolean() ? source.stableEnd() : random.nextLong(source.start, source.stableEnd() + 1));
        } else if (choice < 92) {
            source.compact(random);
        } else if (choice < 94) {
            rig.logs.get(number).isFull ^= true;
        } else if (choice < 96) {
            rig.copies.get(number).restart();
        } else if (choice < 98) {
            rig.storeProgress();
        } else {
            rig.changeLeader();
        }
    }

    /** A later trim or failure would hide records that were appended to those of another history. */
    private static void assertOneHistory(SimulatedPartition source, SimulatedLog log) {
        NavigableMap<Long, String> copied = log.readable().tailMap(source.start, true);
        if (!copied.isEmpty() && copied.lastEntry().getValue().equals(source.history.get(copied.lastKey()))) {
            assertThat(source.history).containsAllEntriesOf(copied);
        }
    }

    private static void assertEqual(SimulatedPartition source, SimulatedLog log) {
        assertThat(log.end).as("the log end").isEqualTo(source.end);
        assertThat(log.start).as("the log start").isEqualTo(source.start);
        NavigableMap<Long, String> copied = log.readable();
        assertThat(copied.entrySet().containsAll(source.readable().entrySet()))
                .as("all of %s is in %s", source.readable(), copied)
                .isTrue();
        copied.forEach((offset, value) ->
                assertThat(value).as("the value at %d", offset).isEqualTo(source.history.get(offset)));
    }
}
