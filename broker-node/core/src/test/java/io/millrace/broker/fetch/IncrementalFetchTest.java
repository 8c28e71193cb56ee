package io.millrace.broker.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Lane;
import io.millrace.error.ErrorCode;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Which partitions the fetches of a session visit and return. */
final class IncrementalFetchTest extends FetchFixture {
    IncrementalFetchTest(@TempDir Path directory) {
        super(directory);
    }

    @Test
    void anIdlePartitionCostsAFetchOfASessionNothing() {
        assertThat(answered(client.open(Caller.BROKER, now(parts(PARTITIONS))))).hasSize(PARTITIONS);
        shardLookups.set(0);
        indexViews.set(0);
        assertThat(answered(update(now(List.of())))).isEmpty();

        CompletableFuture<FetchResult> result = started(update(waiting(List.of(), 1)));
        assertThat(shardLookups).hasValue(0);
        assertThat(indexViews).hasValue(0);
        append(42, 10);

        assertThat(answered(result)).containsOnlyKeys(42);
        assertThat(shardLookups).hasValueLessThanOrEqualTo(3);
        assertThat(answered(update(now(List.of()))))
                .as("until the client advances")
                .containsOnlyKeys(42);
        assertThat(answered(update(now(List.of(part(42, 1)))))).isEmpty();
    }

    @Test
    void repeatedFullFetchesVisitOnlyChangedPartitions() {
        List<FetchQuery.Part> parts = parts(PARTITIONS);
        answered(client.full(Caller.BROKER, now(parts)));
        shardLookups.set(0);
        Collections.reverse(parts);

        CompletableFuture<FetchResult> result = started(client.full(Caller.BROKER, waiting(parts, 1)));
        append(42, 10);

        assertThat(withRecords(answered(result))).containsExactly(42);
        assertThat(join(result).answers()).hasSize(PARTITIONS);
        assertThat(shardLookups).hasValueLessThanOrEqualTo(3);
        parts.add(part(42, 1));
        assertThat(answered(client.full(Caller.BROKER, now(parts))))
                .as("a repeated partition")
                .hasSize(PARTITIONS);
        assertThat(shard.stats().watchers()).isZero();
    }

    @Test
    void thePartitionsOfASessionTakeTurns() {
        IntStream.range(0, 5).forEach(number -> append(number, VALUE_BYTES));
        List<Integer> served = new ArrayList<>(withRecords(answered(client.open(Caller.BROKER, now(parts(20))))));
        for (int i = 0; i < 6; i++) {
            served.addAll(withRecords(answered(update(now(List.of())))));
        }

        assertThat(served).containsExactly(0, 1, 2, 3, 4, 0, 1);
    }

    @Test
    void theMinimumBytesOfASessionAddUpOverItsPartitions() {
        answered(client.open(Caller.BROKER, now(parts(20))));
        append(1, 1_000);
        CompletableFuture<FetchResult> result = started(update(waiting(List.of(), 3_000)));
        append(2, 1_000);
        run(loop);
        run(readers);
        assertThat(result).isNotDone();

        append(3, 1_000);

        assertThat(withRecords(answered(result))).containsExactly(1, 2, 3);
    }

    @Test
    void anIdlePartitionReportsANewLogStartOnce() {
        append(0, 10);
        answered(client.open(Caller.BROKER, now(List.of(part(0, 1), part(1, 0)))));

        join(shard.execute(new ShardCommand.TrimPartition(new PartitionId(TOPIC, 0), 1), deadline()));

        assertThat(answered(update(now(List.of())))).containsOnlyKeys(0);
        assertThat(answered(update(now(List.of())))).isEmpty();
    }

    @Test
    void theOwnerOfAnIdlePartitionIsFenced() {
        UUID group = fetches.groups.withoutMembers(Caller.BROKER.qualify("g"), deadline());
        FetchQuery.Fence fence = new FetchQuery.Fence("g", claim(0, group, new UUID(2, 1)));
        answered(client.open(Caller.BROKER, now(List.of(new FetchQuery.Part(null, "t", 0, 0, MAX_BYTES, fence)))));

        claim(0, group, new UUID(2, 2));

        assertThat(code(onReader(started(update(waiting(List.of(), 1)))))).isEqualTo(ErrorCode.FENCED);
    }

    @Test
    void anotherCallerHasNoneOfTheRightsOfASession() {
        answered(client.open(Caller.BROKER, now(parts(1))));

        PendingFetch fetch = Objects.requireNonNull(client.update(Caller.UNKNOWN, waiting(List.of(), 1), List.of()));

        assertThat(code(onReader(started(fetch)))).isEqualTo(ErrorCode.NOT_AUTHORIZED);
    }

    @Test
    void aSessionFollowsANameToTheTopicThatWasCreatedAgain() {
        answered(client.open(Caller.BROKER, now(parts(1))));
        PartitionId next = new PartitionId(new UUID(1, 2), 0);
        join(shard.execute(
                new ShardCommand.CreatePartitions(List.of(new ShardCommand.NewPartition(next, 0, 0))), deadline()));
        image.set(image(next.topic()));

        CompletableFuture<FetchResult> result = started(update(waiting(List.of(), 1)));
        append(next, 10);

        assertThat(withRecords(answered(result))).containsExactly(0);
        assertThat(shard.stats().watchers()).isEqualTo(1);
    }

    @Test
    void aClientWithoutSessionMemoryIsServedByFullFetches() {
        answered(client.open(Caller.BROKER, now(parts(PARTITIONS))));
        try (ClientFetches second = new ClientFetches(fetches, admission, loop::add);
                ClientFetches third = new ClientFetches(fetches, admission, loop::add)) {
            answered(second.open(Caller.BROKER, now(parts(PARTITIONS))));
            assertThat(answered(third.open(Caller.BROKER, now(parts(PARTITIONS)))))
                    .hasSize(PARTITIONS);
            assertThat(third.hasSession()).isFalse();
        }

        assertThat(client.update(Caller.BROKER, now(parts(1_000)), List.of())).isNull();

        assertThat(admission.usedBytes(Lane.SESSION)).isZero();
        assertThat(shard.stats().watchers()).isZero();
    }

    private PendingFetch update(FetchQuery changes) {
        return Objects.requireNonNull(client.update(Caller.BROKER, changes, List.of()));
    }

    private static FetchQuery now(List<FetchQuery.Part> parts) {
        return waiting(parts, 1).withoutWait();
    }

    @CanIgnoreReturnValue
    private Map<Integer, FetchAnswer> answered(PendingFetch fetch) {
        return answered(started(fetch));
    }

    /** Returns the answers by partition. */
    private Map<Integer, FetchAnswer> answered(CompletableFuture<FetchResult> future) {
        run(loop);
        run(readers);
        assertThat(future).isDone();
        FetchResult result = join(future);
        Map<Integer, FetchAnswer> answers = new TreeMap<>();
        result.answers()
                .forEach(answer -> answers.put(result.parts().get(answer.part()).partition(), answer));
        return answers;
    }

    private static List<Integer> withRecords(Map<Integer, FetchAnswer> answers) {
        return answers.entrySet().stream()
                .filter(each ->
                        ((FetchAnswer.Records) each.getValue()).batches().hasRemaining())
                .map(Map.Entry::getKey)
                .toList();
    }
}
