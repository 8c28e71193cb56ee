package io.millrace.amqp.model;

import io.millrace.amqp.consume.ChannelDeliveries;
import io.millrace.amqp.consume.ConsumerSpec;
import io.millrace.amqp.consume.DeliveredMessage;
import io.millrace.amqp.model.DeliveryChecker.Held;
import io.millrace.amqp.state.Outstanding;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.queue.worker.Reservation;
import io.millrace.testing.Simulation;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** An AMQP client with one channel, served by the listener's real {@link ChannelDeliveries}. */
final class ModelChannel extends SimulatedConnection implements ModelClient {
    private final Simulation simulation;
    private final int number;
    private final ChannelDeliveries deliveries;
    private final Map<String, Receiver> consumers = new LinkedHashMap<>();
    private final Set<ReferenceQueue> usedQueues = new LinkedHashSet<>();
    private final NavigableMap<Long, Held> unacked = new TreeMap<>();
    private @Nullable Receiver get;
    private @Nullable GetOk getOk;

    /** The method whose reply the client waits for. */
    private @Nullable String awaited;

    private int receivers;
    private int channelPrefetch;
    private boolean acksAlways;
    private boolean isClosed;

    record GetOk(long offset, long ready) {}

    private record Receiver(
            ModelChannel channel,
            String tag,
            ModelQueue queue,
            boolean isAcked,
            int prefetch,
            int priority,
            boolean isGet)
            implements ModelConsumer {
        @Override
        public boolean hasRoom() {
            return (prefetch == 0 || queue.reference().count(one -> equals(one.receiver)) < prefetch)
                    && (channel.channelPrefetch == 0 || channel.unsettled() < channel.channelPrefetch);
        }

        @Override
        public boolean mayPull() {
            return channel.channelPrefetch > 0;
        }

        @Override
        public String toString() {
            return tag + " of " + queue;
        }
    }

    ModelChannel(Simulation simulation, SimulatedCluster cluster, int number, SimulatedBroker broker) {
        super(simulation, cluster, broker);
        this.simulation = simulation;
        this.number = number;
        this.deliveries = new ChannelDeliveries(this, new Outstanding());
        simulation.log(this, "opens at", broker);
    }

    /** Whether the client may call a method that has a reply. */
    boolean isIdle() {
        return awaited == null && !isClosed;
    }

    void checkAnswered() {
        simulation.check(
                awaited == null || !broker().isAlive(),
                Invariant.PROGRESS,
                this,
                "has no reply to",
                String.valueOf(awaited));
    }

    private void call(String method, CompletableFuture<?> reply, Runnable then) {
        simulation.log(this, "sends", method);
        awaited = method;
        var _ = reply.whenComplete((result, failure) -> {
            simulation.check(failure == null, Invariant.NO_ERROR, method, "fails with", String.valueOf(failure));
            if (method.equals(awaited)) {
                simulation.log(this, "has the reply to", method);
                awaited = null;
                then.run();
            }
        });
    }

    private Receiver newReceiver(ModelQueue queue, boolean isAcked, int prefetch, int priority, boolean isGet) {
        usedQueues.add(queue.reference());
        String tag = (isGet ? "get " : "consumer ") + number + "." + ++receivers;
        return new Receiver(this, tag, queue, isAcked, isAcked ? prefetch : 0, priority, isGet);
    }

    void consume(ModelQueue queue, boolean isAcked, int prefetch, int priority) {
        Receiver consumer = newReceiver(queue, isAcked, prefetch, priority, false);
        consumers.put(consumer.tag(), consumer);
        queue.checker().consumers().add(consumer);
        simulation.log(consumer, "has prefetch", isAcked ? prefetch : "no_ack", "and priority", priority);
        var _ = deliveries.qos(prefetch, false);
        call(
                "consume",
                deliveries.consume(new ConsumerSpec(consumer.tag(), queue.declared(), isAcked, priority, false)),
                () -> {});
    }

    void cancelOne() {
        if (!consumers.isEmpty()) {
            Receiver consumer = simulation.oneOf(List.copyOf(consumers.values()));
            consumer.queue().checker().cancelled(consumer);
            call("cancel " + consumer, deliveries.cancel(consumer.tag()), () -> remove(consumer));
        }
    }

    private void remove(Receiver consumer) {
        consumers.remove(consumer.tag());
        consumer.queue().checker().consumers().remove(consumer);
    }

    /** Sets the channel-wide prefetch, which holds from the reply on. */
    void qos(int count) {
        channelPrefetch = 0;
        call("global qos " + count, deliveries.qos(count, true), () -> channelPrefetch = count);
    }

    void get(ModelQueue queue, boolean isAcked) {
        get = newReceiver(queue, isAcked, 0, 0, true);
        getOk = null;
        call(get.toString(), deliveries.get(queue.declared(), isAcked), () -> get = null);
    }

    /** Returns the reply to the last get; null: the queue was empty. */
    @Nullable
    GetOk getOk() {
        return getOk;
    }

    void stallSocket() {
        simulation.log(this, "stops reading");
        stall(true);
    }

    void resumeSocket() {
        if (isPaused() && !isClosed) {
            simulation.log(this, "reads again");
            stall(false);
            deliveries.resume();
        }
    }

    @Override
    public void deliver(String consumerTag, long deliveryTag, DeliveredMessage message, WriteListener listener) {
        Receiver consumer = Objects.requireNonNull(consumers.get(consumerTag), "a delivery after cancel-ok");
        receive(consumer, deliveryTag, message, listener);
        simulation.check(
                channelPrefetch == 0 || !consumer.isAcked() || unsettled() <= channelPrefetch,
                Invariant.CREDIT,
                this,
                "exceeds its prefetch");
    }

    @Override
    public void answerGet(long deliveryTag, DeliveredMessage message, long ready, WriteListener listener) {
        getOk = new GetOk(message.held().offset(), ready);
        receive(Objects.requireNonNull(get, "a get-ok without a get"), deliveryTag, message, listener);
    }

    /** Returns the number of messages that count towards the channel-wide prefetch. */
    private int unsettled() {
        return usedQueues.stream()
                .mapToInt(queue -> queue.count(one ->
                        one.receiver instanceof Receiver to && to.channel() == this && to.isAcked() && !to.isGet()))
                .sum();
    }

    @SuppressWarnings("ReferenceEquality") // Reservation.NONE is a sentinel.
    private void receive(Receiver receiver, long tag, DeliveredMessage message, WriteListener listener) {
        Held held = receiver.queue()
                .checker()
                .delivered(receiver, message.held().offset(), message.held().attempt());
        boolean isLarge = held.message().bytes > Admission.SMALL_BYTES;
        simulation.check(
                !isLarge || message.memory() != Reservation.NONE, Invariant.MEMORY, held.message(), "has no grant");
        if (receiver.isAcked()) {
            unacked.put(tag, held);
        }
        write(isWritten -> {
            if (!receiver.isAcked()) {
                held.release(isWritten);
            }
            if (broker().isAlive()) {
                listener.done(isWritten);
            }
            if (acksAlways) {
                ackAlways();
            }
        });
    }

    @Override
    public void settleSome() {
        if (!unacked.isEmpty()) {
            settle(simulation.oneOf(List.copyOf(unacked.keySet())), simulation.chance(30), simulation.chance(65));
        }
    }

    @Override
    public void ackAlways() {
        acksAlways = true;
        if (!unacked.isEmpty()) {
            settle(unacked.lastKey(), true, true);
        }
    }

    void requeueOne(ModelQueue queue) {
        firstTagOf(queue).ifPresent(tag -> settle(tag, false, false));
    }

    /** Rejects a message, which drops it unless the queue has a dead-letter exchange now. */
    void rejectOne(ModelQueue queue) {
        firstTagOf(queue).ifPresent(tag -> {
            Held held = Objects.requireNonNull(unacked.remove(tag));
            simulation.log(this, "rejects", held.message());
            held.release(!queue.declared().hasDeadLetters());
            held.message().isRejectedByClient = true;
            deliveries.messages().nack(tag, false, false);
            deliveries.messages().flush();
        });
    }

    private Optional<Long> firstTagOf(ModelQueue queue) {
        return unacked.entrySet().stream()
                .filter(one ->
                        queue.reference().messages().contains(one.getValue().message()))
                .map(Map.Entry::getKey)
                .findFirst();
    }

    private void settle(long tag, boolean multiple, boolean isAck) {
        Collection<Held> settled =
                unacked.subMap(multiple ? 0 : tag, true, tag, true).values();
        simulation.log(
                this,
                isAck ? "acks" : "requeues",
                settled.stream().map(Held::message).toList());
        settled.forEach(one -> one.release(isAck));
        settled.clear();
        if (isAck) {
            deliveries.messages().ack(tag, multiple);
        } else {
            deliveries.messages().nack(tag, multiple, true);
        }
        deliveries.messages().flush();
    }

    @Override
    public void fail(AmqpException why) {
        simulation.log(this, "is closed by the broker:", why);
        simulation.check(usedQueues.stream().anyMatch(ReferenceQueue::isDisturbed), Invariant.NO_ERROR, why);
        close();
    }

    @Override
    public void close() {
        if (!isClosed) {
            usedQueues.forEach(ReferenceQueue::channelCloses);
            call("close", deliveries.end(), () -> {});
            forget();
        }
    }

    @Override
    public void disconnected() {
        usedQueues.forEach(ReferenceQueue::disturb);
        forget();
    }

    private void forget() {
        isClosed = true;
        unacked.values().forEach(one -> one.release(false));
        unacked.clear();
        List.copyOf(consumers.values()).forEach(this::remove);
        closeSocket();
    }

    @Override
    public String toString() {
        return "channel " + number;
    }
}
