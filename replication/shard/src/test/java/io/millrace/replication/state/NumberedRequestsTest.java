package io.millrace.replication.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.error.ErrorCode;
import io.millrace.replication.state.sequence.Sequencer;
import io.millrace.replication.state.sequence.Sequencer.Assigned;
import io.millrace.replication.state.sequence.Sequencer.Duplicate;
import io.millrace.replication.state.sequence.Sequencer.Rejected;
import io.millrace.storage.index.MemoryRows;
import io.millrace.testing.Seeds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.junit.jupiter.api.Test;

/** A producer with a name of its own numbers its requests, and sends each until it is stored: over many partitions, and through lost proposals and answers. */
class NumberedRequestsTest {
    private static final int PARTITIONS = 3;
    private static final long PRODUCER = Producer.FIRST_NAMED + 9;

    /** @param records for each partition that it has some for */
    private record Request(int number, Map<Integer, Integer> records) {
        static Request random(int number, SplittableRandom random) {
            Map<Integer, Integer> records = new HashMap<>();
            for (int partition = 0; partition < PARTITIONS; partition++) {
                if (random.nextBoolean()) {
                    records.put(partition, random.nextInt(1, 20));
                }
            }
            return new Request(number, records);
        }
    }

    @Seeds(60)
    void storesEachRequestOnceAndInOrderWhateverIsLost(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        MemoryRows rows = Histories.withPartitions(PARTITIONS);
        Sequencer sequencer = new Sequencer(Histories.applied(rows));
        // By partition: the number of each request that is stored, and where.
        List<Map<Integer, Long>> stored = new ArrayList<>();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            stored.add(new LinkedHashMap<>());
        }
        List<Request> sent = new ArrayList<>();
        long term = 1;
        long index = 0;
        int number = random.nextInt() & Integer.MAX_VALUE; // it may pass 2^31 - 1 on the way
        for (int step = 0; step < 100; step++) {
            number = Producer.sequenceAfter(number, random.nextInt(1, 1 << 20));
            Request request = Request.random(number, random);
            sent.add(request);
            boolean isAnswered = false;
            while (!isAnswered) {
                List<AppendPart> parts = new ArrayList<>();
                long inTerm = term;
                request.records().forEach((partition, records) -> {
                    Sequencer.Assignment assignment = assign(sequencer, partition, records, request.number(), inTerm);
                    if (assignment instanceof Assigned assigned) {
                        parts.add(assigned.part());
                    } else {
                        assertThat(((Duplicate) assignment).baseOffset())
                                .isEqualTo(stored.get(partition).get(request.number()));
                    }
                });
                long entry = sequencer.seal();
                int fate = random.nextInt(3);
                if (fate == 0) {
                    sequencer.reset(); // the proposal is lost with its leader
                    term++;
                } else {
                    Histories.apply(rows, term, ++index, new EntryHeader(step, parts, List.of()));
                    parts.forEach(part -> stored.get(part.partition() - 1).put(part.baseSequence(), part.baseOffset()));
                    sequencer.applied(entry);
                    isAnswered = fate == 1; // else the answer is lost
                }
            }
            long inTerm = term;
            Request late = sent.get(random.nextInt(sent.size()));
            late.records()
                    .forEach((partition, records) -> assertThat(
                                    assign(sequencer, partition, records, late.number(), inTerm))
                            .as("a copy that was long on its way")
                            .isNotInstanceOf(Assigned.class));
        }
        for (int partition = 0; partition < PARTITIONS; partition++) {
            int there = partition;
            assertThat(stored.get(partition).keySet())
                    .containsExactlyElementsOf(sent.stream()
                            .filter(request -> request.records().containsKey(there))
                            .map(Request::number)
                            .toList());
            assertThat(Histories.get(rows, partition).logEnd())
                    .isEqualTo(sent.stream()
                            .mapToLong(request -> request.records().getOrDefault(there, 0))
                            .sum());
        }
    }

    private static Sequencer.Assignment assign(Sequencer sequencer, int partition, int records, int number, long term) {
        return sequencer.assign(
                Histories.newBatch(partition, Histories.batch(records, PRODUCER, 0, number, 1)), term, 1);
    }

    private static Sequencer.Assignment assignHashed(Sequencer sequencer, int number, int hash) {
        return sequencer.assign(
                Histories.newBatch(0, Histories.batch(3, PRODUCER, 0, number, 1))
                        .withRequestHash(hash),
                1,
                1);
    }

    @Test
    void aRetryHasTheSameHashUnlessOneOfThemIsUnknown() {
        Sequencer sequencer = new Sequencer(Histories.applied(Histories.withPartitions(1)));
        assertThat(assignHashed(sequencer, 1, Producer.Content.NO_HASH)).isInstanceOf(Assigned.class);
        assertThat(assignHashed(sequencer, 2, 77)).isInstanceOf(Assigned.class);

        assertThat(assignHashed(sequencer, 1, 55)).isInstanceOf(Duplicate.class);
        assertThat(assignHashed(sequencer, 2, 77)).isInstanceOf(Duplicate.class);
        assertThat(assignHashed(sequencer, 2, Producer.Content.NO_HASH)).isInstanceOf(Duplicate.class);
        assertThat(assignHashed(sequencer, 2, 78)).isInstanceOf(Rejected.class);
    }

    @Test
    void refusesOtherRecordsUnderANumberThatIsTaken() {
        Sequencer sequencer = new Sequencer(Histories.applied(Histories.withPartitions(1)));
        assertThat(assign(sequencer, 0, 3, 7, 1)).isInstanceOf(Assigned.class);
        assertThat(assign(sequencer, 0, 3, 7, 1)).isInstanceOf(Duplicate.class);
        assertThat(assign(sequencer, 0, 2, 7, 1))
                .isInstanceOfSatisfying(
                        Rejected.class,
                        rejected -> assertThat(rejected.code()).isEqualTo(ErrorCode.OUT_OF_ORDER_SEQUENCE));
        assertThat(assign(sequencer, 0, 2, 9, 1)).isInstanceOf(Assigned.class);
    }
}
