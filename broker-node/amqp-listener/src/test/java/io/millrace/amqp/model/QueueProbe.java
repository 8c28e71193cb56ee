package io.millrace.amqp.model;

import static io.millrace.amqp.model.Invariant.COUNT;
import static io.millrace.amqp.model.Invariant.ORDER;
import static io.millrace.amqp.model.Invariant.RECEIVER;

import io.millrace.amqp.model.ModelMessage.State;
import io.millrace.broker.access.Caller;
import io.millrace.broker.queue.QueueDispatch;
import io.millrace.broker.queue.worker.QueueStats;
import io.millrace.replication.read.QueueReads;
import io.millrace.replication.state.queue.OffsetRuns;
import io.millrace.testing.Simulation;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** Single operations on an AMQP queue at rest. Nothing races with them, so the reference predicts their exact result. */
record QueueProbe(Simulation simulation, SimulatedCluster cluster, ModelQueue queue) {

    private QueueDispatch leader() {
        return cluster.broker(Objects.requireNonNull(queue.log().leader()).broker())
                .dispatch();
    }

    private <T> T await(String operation, CompletableFuture<T> answer) {
        simulation.log(operation, queue);
        simulation.runUntilQuiet();
        simulation.check(answer.isDone(), Invariant.PROGRESS, operation, "has no answer");
        simulation.run(0);
        return answer.join();
    }

    private void expect(Invariant invariant, String what, @Nullable Object actual, @Nullable Object expected) {
        simulation.check(
                Objects.equals(actual, expected),
                invariant,
                what,
                "of",
                queue,
                "is",
                String.valueOf(actual),
                "instead of",
                String.valueOf(expected));
    }

    private List<ModelMessage> ready() {
        return queue.reference().all(State.READY);
    }

    /** The shard has exactly the waiting and the dead messages of the reference. */
    void rows() {
        QueueReads reads = Objects.requireNonNull(queue.log().leader()).shard().queues();
        UUID id = queue.declared().entry().id();
        OffsetRuns finished = reads.settled(
                queue.partition(), id, 0, queue.reference().messages().size() + 1L);
        reads.goingOn(queue.partition(), id, 0, Integer.MAX_VALUE)
                .forEach(row -> finished.remove(row.offset(), row.offset() + 1));
        expect(
                Invariant.NO_LOSS,
                "the list of stored messages",
                offsets(one -> !finished.contains(one.offset)),
                offsets(ModelMessage::isOpen));
        expect(
                Invariant.NO_LOSS,
                "the list of dead messages",
                queue.deadRows(),
                offsets(one -> one.state == State.DEAD));
    }

    private List<Long> offsets(Predicate<ModelMessage> condition) {
        return queue.reference().messages().stream()
                .filter(condition)
                .map(one -> one.offset)
                .toList();
    }

    void count() {
        QueueStats stats = await("count", leader().count(Caller.BROKER, queue.name()));
        long held = queue.reference().count(one -> one.holder != null);
        long most = queue.reference().count(ModelMessage::isOpen) - held;
        long least = most - queue.reference().count(one -> one.isOpen() && one.holder == null && one.mayBePurged);
        expect(COUNT, "the ready count", stats.ready(), Math.max(least, Math.min(most, stats.ready())));
        expect(COUNT, "the unacked count", stats.unacked(), held);
        expect(
                COUNT,
                "the consumer count",
                stats.consumers(),
                queue.checker().consumers().size());
    }

    void purge() {
        long ready = ready().size();
        queue.reference().purgeRequested();
        expect(COUNT, "the purge count", await("purge", leader().purge(Caller.BROKER, queue.name())), ready);
        expect(COUNT, "the rest after a purge", ready(), List.of());
    }

    /** Requeued messages keep their places, so the next deliveries must not overtake them. */
    void requeue(ModelChannel channel) {
        queue.reference().withoutRaces(() -> {
            channel.requeueOne(queue);
            simulation.runUntilQuiet();
        });
        queue.checker().checkAtRest();
    }

    void get(ModelChannel channel) {
        List<ModelMessage> ready = ready();
        channel.get(queue, true);
        simulation.runUntilQuiet();
        channel.checkAnswered();
        expect(
                ORDER,
                "the get",
                channel.getOk(),
                ready.isEmpty() ? null : new ModelChannel.GetOk(ready.get(0).offset, ready.size() - 1L));
    }

    /** A message goes to the highest priority with room. Otherwise it may displace the oldest of the lowest priority. */
    void publish() {
        List<ModelConsumer> withRoom = queue.checker().withRoom();
        List<ModelMessage> kept = new ArrayList<>(ready());
        long offset = queue.reference().messages().size();
        queue.publish(simulation, 1, false);
        simulation.runUntilQuiet();
        queue.checker().awaitLimits();
        ModelMessage message = queue.reference().message(offset);
        if (message.deliveredAttempt == 0) {
            expect(Invariant.PROGRESS, "the list of idle consumers", withRoom, List.of());
            kept.add(message);
            kept.sort(Comparator.comparingInt(one -> one.priority));
            while (queue.reference().exceedsLimits(kept)) {
                kept.remove(0);
            }
            kept.sort(ModelMessage.QUEUE_ORDER);
            expect(COUNT, "the content", ready(), kept);
        } else if (message.receiver != null) {
            for (ModelConsumer other : withRoom) {
                simulation.check(
                        other.mayPull() || other.priority() <= message.receiver.priority(),
                        RECEIVER,
                        other,
                        "is passed over");
            }
        }
    }
}
