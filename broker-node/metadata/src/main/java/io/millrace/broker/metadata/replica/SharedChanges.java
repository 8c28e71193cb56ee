package io.millrace.broker.metadata.replica;

import io.millrace.broker.metadata.image.ClusterImage.NewTopic;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.routing.MetadataChange;
import io.millrace.internal.v1.CommandList;
import io.millrace.internal.v1.DropQueue;
import io.millrace.internal.v1.MetadataEntry;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Changes the metadata for many callers, without a thread for each. Changes that are requested while a call to the
 * metadata's leader is in progress share the next call. Thread safe.
 *
 * <p>The futures complete when this broker shows the change, on a thread that must not be blocked. They fail with a
 * {@link io.millrace.error.FaultException}. Every change can be retried.
 */
public final class SharedChanges {

    private final CommandQueue commands;

    /** @param calls runs calls that block, one at a time */
    public SharedChanges(MetadataShard metadata, Executor calls) {

        this.commands = new CommandQueue(
                (entry, anyTerm) -> CompletableFuture.completedFuture(results(metadata.submitAndAwait(asList(entry)))),
                calls);
    }

    /**
     * The refusals of a list come with a version, so this broker shows the change that has caused them. The refusal of a
     * single command would not wait for it.
     */
    private static MetadataEntry.Builder asList(MetadataEntry.Builder entry) {
        return entry.hasList()
                ? entry
                : MetadataEntry.newBuilder().setList(CommandList.newBuilder().addCommands(entry));
    }

    private static List<CommandQueue.Result> results(MetadataChange change) {
        return change.refusals().stream()
                .map(refusal -> new CommandQueue.Result(change, refusal.orElse(null)))
                .toList();
    }

    private CompletableFuture<MetadataChange> add(MetadataEntry command) {
        return commands.add(command, CommandQueue.ANY_TERM);
    }

    /** Creates a topic with one partition and its only queue. Both can be used at once. */
    public CompletableFuture<MetadataChange> declare(NewTopic topic, QueueEntry queue) {
        return add(MetadataEntry.newBuilder()
                .setDeclareQueue(MetadataCodec.declare(topic, queue))
                .build());
    }

    /** Deletes a topic with its only queue. The queue's name is then free. */
    public CompletableFuture<MetadataChange> drop(UUID topic, UUID queue) {
        return add(MetadataEntry.newBuilder()
                .setDropQueue(
                        DropQueue.newBuilder().setTopicId(IdBytes.of(topic)).setQueueId(IdBytes.of(queue)))
                .build());
    }
}
