package io.millrace.broker.metadata.replica;

import static io.millrace.broker.metadata.replica.CommandQueue.ANY_TERM;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.metadata.routing.MetadataChange;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.internal.v1.BackupCommand;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.internal.v1.TakeProducerIds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

class CommandQueueTest {
    private final List<Integer> entrySizes = new ArrayList<>();
    private final CommandQueue queue = new CommandQueue(
            (entry, term) -> {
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
    void aSnapshotEndsItsEntryAndPrecedesWhatArrivesAfterItsInstantAlsoIfTheTimerIsLate() {
        List<Runnable> tasks = new ArrayList<>();
        List<List<MetadataEntry>> entries = new ArrayList<>();
        CommandQueue stalled = new CommandQueue(
                (entry, term) -> {
                    List<MetadataEntry> all = EntryDecision.commands(entry.build());
                    entries.add(all);
                    return CompletableFuture.completedFuture(
                            Collections.nCopies(all.size(), new CommandQueue.Result(new MetadataChange(1, -1), null)));
                },
                tasks::add);
        MetadataEntry snapshot = MetadataEntry.newBuilder()
                .setBackup(BackupCommand.newBuilder().setTakeSnapshot(7))
                .build();
        List<MetadataEntry> changes = commands(2);
        AtomicBoolean isDue = new AtomicBoolean();

        CompletableFuture<MetadataChange> taken = stalled.addAt(snapshot, ANY_TERM, isDue::get);
        stalled.releaseBarrier();
        var _ = stalled.add(changes.get(0), ANY_TERM);
        isDue.set(true);
        var _ = stalled.add(changes.get(1), ANY_TERM);
        stalled.releaseBarrier();
        while (!tasks.isEmpty()) {
            tasks.remove(0).run();
        }

        assertThat(entries).containsExactly(List.of(changes.get(0), snapshot), List.of(changes.get(1)));
        assertThat(taken).isCompleted();
    }

    @Test
    void aCommandOfAnEndedTermFailsWithoutTheCommandsAroundIt() {
        List<Runnable> tasks = new ArrayList<>();
        CommandQueue stalled = new CommandQueue(
                (entry, term) -> term == ANY_TERM
                        ? CompletableFuture.completedFuture(
                                Collections.nCopies(3, new CommandQueue.Result(new MetadataChange(1, -1), null)))
                        : CompletableFuture.failedFuture(MetadataTerm.hasEnded()),
                tasks::add);
        List<MetadataEntry> changes = commands(3);

        CompletableFuture<MetadataChange> before = stalled.add(changes.get(0), ANY_TERM);
        CompletableFuture<MetadataChange> outdated = stalled.add(changes.get(1), 7);
        CompletableFuture<MetadataChange> after = stalled.add(changes.get(2), ANY_TERM);
        while (!tasks.isEmpty()) {
            tasks.remove(0).run();
        }

        assertThat(before).isCompleted();
        assertThat(outdated).isCompletedExceptionally();
        assertThat(after).isCompleted();
    }

    @Test
    void theValidCommandsOfAListShareOneEntry() {
        List<CompletableFuture<MetadataChange>> changes = queue.addAll(
                commands(20),
                ANY_TERM,
                command -> command.getTakeProducerIds().getCount() == 3
                        ? Fault.of(ErrorCode.INVALID_REQUEST, "shard/0", "The command is invalid.")
                        : null);

        assertThat(entrySizes).containsExactly(19);
        assertThat(changes).allMatch(CompletableFuture::isDone);
        assertThat(changes.stream().filter(CompletableFuture::isCompletedExceptionally))
                .containsExactly(changes.get(3));
    }
}
