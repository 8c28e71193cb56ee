package io.millrace.broker.metadata.replica;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.routing.MetadataChange;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.internal.v1.TakeProducerIds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CommandQueueTest {
    private final List<Integer> entrySizes = new ArrayList<>();
    private final CommandQueue queue = new CommandQueue(
            entry -> {
                int size = Math.max(1, entry.getList().getCommandsCount());
                entrySizes.add(size);
                return CompletableFuture.completedFuture(
                        Collections.nCopies(size, new CommandQueue.Result(new MetadataChange(1, -1), null)));
            },
            Runnable::run);

    private static List<MetadataEntry> commands(int count) {
        return IntStream.range(0, count)
                .mapToObj(number -> MetadataEntry.newBuilder()
                        .setTakeProducerIds(TakeProducerIds.newBuilder().setCount(number))
                        .build())
                .toList();
    }

    @Test
    void theValidCommandsOfAListShareOneEntry() {
        List<CompletableFuture<MetadataChange>> changes = queue.addAll(
                commands(20),
                command -> command.getTakeProducerIds().getCount() == 3
                        ? Fault.of(ErrorCode.INVALID_REQUEST, "shard/0", "The command is invalid.")
                        : null);

        assertThat(entrySizes).containsExactly(19);
        assertThat(changes).allMatch(CompletableFuture::isDone);
        assertThat(changes.stream().filter(CompletableFuture::isCompletedExceptionally))
                .containsExactly(changes.get(3));
    }
}
