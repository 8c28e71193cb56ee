package io.millrace.broker.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.access.Caller;
import io.millrace.replication.Isolation;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** The responses to a Kafka client that is near. */
final class ShortResponseTest extends FetchFixture {
    ShortResponseTest(@TempDir Path directory) {
        super(directory, 64 << 20);
    }

    @Test
    void aShortResponseLeavesTheOtherPartitionsToTheNextFetch() {
        List<FetchQuery.Part> parts = List.of(
                new FetchQuery.Part(null, "t", 0, 0, 1 << 20, null),
                new FetchQuery.Part(null, "t", 1, 0, 1 << 20, null));
        parts.forEach(part -> append(part.partition(), 600_000));

        for (List<Long> expected : List.of(List.of(1L, 0L), List.of(0L, 1L))) {
            PendingFetch fetch = client.alone(Caller.BROKER, new FetchQuery(parts, 1, 4 << 20, 0, Isolation.COMMITTED));
            fetch.preferShortResponse();
            CompletableFuture<FetchResult> result = fetch.read(4 << 20, ResponseBuffers.onHeap(), same -> same);
            run(readers);

            assertThat(join(result).answers())
                    .map(answer -> ((FetchAnswer.Records) answer).nextOffset())
                    .isEqualTo(expected);
        }
    }

    @Test
    void everyShortResponseOfAReplayIsReadAheadFromTheThird() {
        int partitions = 6;
        int rounds = 4;
        for (int i = 0; i < rounds * partitions; i++) {
            append(i % partitions, 1_000_000);
        }
        moveToDisk();
        long[] offsets = new long[partitions];
        long expectedBytes = 0;

        for (int number = 0; number < rounds * partitions; number++) {
            List<FetchQuery.Part> parts = IntStream.range(0, partitions)
                    .mapToObj(each -> new FetchQuery.Part(null, "t", each, offsets[each], 1 << 20, null))
                    .toList();
            PendingFetch fetch = client.alone(Caller.BROKER, new FetchQuery(parts, 1, 4 << 20, 0, Isolation.COMMITTED));
            fetch.preferShortResponse();
            CompletableFuture<FetchResult> result = fetch.read(4 << 20, ResponseBuffers.onHeap(), same -> same);
            run(readers);
            run(storage);
            for (FetchAnswer answer : join(result).answers()) {
                FetchAnswer.Records records = (FetchAnswer.Records) answer;
                offsets[records.part()] = records.nextOffset();
                expectedBytes += number < 2 ? 0 : records.batches().remaining();
            }
        }

        assertThat(offsets).containsOnly(rounds);
        assertThat(fetches.resources().ahead().servedBytes()).isEqualTo(expectedBytes);
    }
}
