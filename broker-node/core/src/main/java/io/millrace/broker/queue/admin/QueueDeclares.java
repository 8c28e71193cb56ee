package io.millrace.broker.queue.admin;

import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Change;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.ClusterImage.NewTopic;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.QueueEntry.Settings;
import io.millrace.broker.metadata.image.SchemasTopic;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.replica.MetadataCopy;
import io.millrace.broker.metadata.replica.SharedChanges;
import io.millrace.broker.metadata.topic.QueueDrain;
import io.millrace.broker.metadata.topic.Topics;
import io.millrace.broker.queue.admin.QueueAdmin.Named;
import io.millrace.broker.queue.source.StrictQueues;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Creates and deletes queues that have a topic of their own, each by one command. The queue can be used at once, and
 * the leader of its shard creates the partition: see {@link io.millrace.broker.metadata.topic.PartitionReconciler}.
 * Thread safe; only {@link #drop} blocks. A {@link FaultException} is thrown for a bad request, and fails the future
 * otherwise.
 *
 * @param calls runs the deletions of topics, which block
 */
public record QueueDeclares(Topics topics, QueueAdmin admin, SharedChanges changes, Executor calls) {
    /**
     * Creates a queue that begins at the start of its new topic. Fails with QUEUE_ALREADY_EXISTS where there is a queue
     * of this name.
     *
     * @param wanted has one partition
     */
    public CompletableFuture<Named> declare(Caller caller, Topics.Request wanted, String name, Settings settings) {
        return declaration(caller, wanted, name, settings).start(() -> {
            Declared made = checked(caller, wanted, name, settings);
            return changes.declare(made.topic(), made.queue()).thenApply(done -> declared(made.topic(), made.queue()));
        });
    }

    /** Does the same on a copy of the metadata. */
    public void planDeclare(Caller caller, Topics.Request wanted, String name, Settings settings, MetadataCopy copy) {
        var _ = declaration(caller, wanted, name, settings);
        Declared made = checked(caller, wanted, name, settings);
        copy.shard().topics().declareQueue(made.topic(), made.queue());
    }

    private Change declaration(Caller caller, Topics.Request wanted, String name, Settings settings) {
        return caller.change(Operation.CREATE, Resource.topic(wanted.name()))
                .and(admin.creation(caller, name, wanted.name(), settings));
    }

    private record Declared(NewTopic topic, QueueEntry queue) {}

    private Declared checked(Caller caller, Topics.Request wanted, String name, Settings settings) {
        admin.checkNew(caller, name, wanted.name(), settings);
        NewTopic topic = topics.checked(caller, wanted).forQueue();
        QueueEntry queue = new QueueEntry(admin.newId(), name, QueueEntry.State.LIVE, true, settings)
                .withCreator(admin.creator(caller, wanted.name()));
        return new Declared(topic, queue);
    }

    private Named declared(NewTopic wanted, QueueEntry queue) {
        Topic topic = topics.metadata().image().topic(wanted.id());
        if (topic == null) {
            throw Faults.failed(
                    ErrorCode.UNKNOWN_QUEUE,
                    queue.resource(),
                    "The queue was created, but another client has already deleted it.");
        }
        return new Named(topic, queue);
    }

    /**
     * Deletes a queue with its topic and all its messages. The queue's name is then free. Faults: also INVALID_REQUEST,
     * where the topic has other queues.
     */
    public CompletableFuture<?> drop(Caller caller, Named known, QueueAdmin.DeadCount dead, long deadlineNanos) {
        return caller.change(Operation.DELETE, Resource.queue(known.queue().name()))
                .and(caller.change(
                        Operation.DELETE, Resource.topic(known.topic().name())))
                .start(() -> delete(caller, known, dead, deadlineNanos).thenApply(done -> true));
    }

    /** Makes the checks of {@link #drop}, and removes the queue and its topic from a copy of the metadata. */
    public void planDrop(Caller caller, Named known, QueueAdmin.DeadCount dead, MetadataCopy copy) {
        caller.check(Operation.DELETE, Resource.queue(known.queue().name()));
        caller.check(Operation.DELETE, Resource.topic(known.topic().name()));
        checkDrop(caller, known, dead);
        copy.shard().topics().removeQueue(known.topic().id(), known.queue().id());
        var _ = copy.shard().topics().delete(List.of(known.topic())).get(0).get();
    }

    private static void checkDrop(Caller caller, Named known, QueueAdmin.DeadCount dead) {
        Topic topic = known.topic();
        QueueAdmin.checkDraining(caller, Operation.DELETE, known);
        SchemasTopic.requireUnowned(topic, "delete the topic");
        QueueAdmin.requireNoDead(known, dead.get());
        if (topic.queues().values().stream()
                .anyMatch(other -> !other.id().equals(known.queue().id()))) {
            throw Faults.invalid(
                    known.queue().resource(),
                    "Cannot delete the queue with its topic: topic " + topic.name()
                            + " has other queues. Delete the queue without its topic.");
        }
    }

    private CompletableFuture<?> delete(Caller caller, Named known, QueueAdmin.DeadCount dead, long deadlineNanos) {
        Topic topic = known.topic();
        checkDrop(caller, known, dead);
        if (!admin.needsDrain(known, dead)) {
            return discard(caller, known, deadlineNanos);
        }
        // The topic of an AMQP queue has a random name, so no client needs it to be gone.
        boolean mayLinger = !known.queue().isDraining()
                && StrictQueues.areOn(topic)
                && topic.partitions().size() == 1;
        QueueDrain drain = admin.drain(known).begin(!mayLinger);
        drain.await(mayLinger ? QueueDrain.WAIT : QueueDrain.TOPIC_WAIT, deadlineNanos);
        if (mayLinger) {
            return CompletableFuture.completedFuture(true);
        }
        if (!dead.isForced()) {
            drain.requireDrained();
        }
        return discardTopic(Caller.BROKER.in(caller.namespace()), topic, deadlineNanos);
    }

    /** Deletes the only queue of a topic together with its dead letters and the topic. */
    public CompletableFuture<?> discard(Caller caller, Named known, long deadlineNanos) {
        Topic topic = known.topic();
        return topic.state() == Topic.State.LIVE && topic.partitions().size() == 1
                ? changes.drop(topic.id(), known.queue().id())
                : discardTopic(caller, topic, deadlineNanos);
    }

    private CompletableFuture<?> discardTopic(Caller caller, Topic topic, long deadlineNanos) {
        List<Topics.Deletion> deletion = List.of(new Topics.Deletion(topic.name(), topic.id(), true));
        return CompletableFuture.supplyAsync(
                () -> topics.deleteAll(caller, deletion, deadlineNanos).get(0).get(), calls);
    }
}
