package io.millrace.amqp.model;

import static io.millrace.amqp.model.Invariant.COUNT;
import static io.millrace.amqp.model.Invariant.CREDIT;
import static io.millrace.amqp.model.Invariant.FINAL;
import static io.millrace.amqp.model.Invariant.LEASE_FIRST;
import static io.millrace.amqp.model.Invariant.ONE_HOLDER;
import static io.millrace.amqp.model.Invariant.ORDER;
import static io.millrace.amqp.model.Invariant.PROGRESS;
import static io.millrace.amqp.model.Invariant.RECEIVER;
import static io.millrace.amqp.model.Invariant.REDELIVERED;
import static io.millrace.amqp.model.Invariant.UNIQUE_ATTEMPT;

import io.millrace.amqp.model.ModelMessage.State;
import io.millrace.testing.Simulation;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Compares what the clients of a queue receive with the reference. */
final class DeliveryChecker {
    private final Simulation simulation;
    private final ModelQueue.Usage usage;
    private final ReferenceQueue reference;
    private final List<ModelConsumer> consumers = new ArrayList<>();
    private final List<ModelConsumer> crashed = new ArrayList<>();
    private final List<ModelConsumer> cancelled = new ArrayList<>();

    /** The offset of the last first delivery. */
    private final Map<Sequence, Long> lastOffsets = new HashMap<>();

    private record Sequence(ModelConsumer consumer, int priority) {}

    /** A message that a client has. */
    record Held(ModelMessage message, int attempt) {
        /** Notes that the client acks or returns it, or is gone. */
        void release(boolean isAck) {
            if (message.attempt == attempt && message.state == State.LEASED) {
                message.holder = null;
                message.isAckedByClient = isAck;
            }
        }
    }

    DeliveryChecker(Simulation simulation, ModelQueue.Usage usage, ReferenceQueue reference) {
        this.simulation = simulation;
        this.usage = usage;
        this.reference = reference;
    }

    /** Returns the consumers that are not cancelled. Clients keep the list up to date. */
    List<ModelConsumer> consumers() {
        return consumers;
    }

    /** Notes consumers that the leader knows to be gone. A lone successor has to wait for their messages. */
    void crashed(List<ModelConsumer> gone) {
        crashed.addAll(gone);
    }

    void cancelled(ModelConsumer consumer) {
        cancelled.add(consumer);
    }

    /** Whether the next single active consumer need not wait for a leased message. */
    private boolean isLeftBehind(ModelMessage message) {
        return !reference.policy().isQuorum() && cancelled.contains(message.holder);
    }

    @SuppressWarnings("ReferenceEquality") // The model has one object for each consumer.
    Held delivered(ModelConsumer consumer, long offset, int attempt) {
        ModelMessage message = reference.message(offset);
        simulation.log(consumer, "receives", message, "attempt", attempt);
        if (message.hasAppendLease && message.state == State.READY) {
            message.state = State.LEASED;
            message.attempt = 1;
            message.chosenNanos = message.leasedNanos;
        }
        simulation.check(message.isOpen(), FINAL, message, "is delivered, but", message.state);
        simulation.check(attempt > message.deliveredAttempt, UNIQUE_ATTEMPT, message, "repeats attempt", attempt);
        simulation.check(
                message.state == State.LEASED && message.attempt == attempt,
                LEASE_FIRST,
                message,
                "has no lease for attempt",
                attempt);
        simulation.check(
                attempt == 1 || message.deliveredAttempt > 0 || message.mayBeFlagged,
                REDELIVERED,
                message,
                "was never delivered before");
        message.deliveredAttempt = attempt;
        message.receiver = consumer;
        message.holder = consumer;
        int unsettled = reference.count(one -> one.receiver == consumer);
        simulation.check(
                consumer.prefetch() == 0 || unsettled <= consumer.prefetch(),
                CREDIT,
                consumer,
                "has",
                unsettled,
                "messages");
        if (usage == ModelQueue.Usage.KEYED) {
            simulation.check(isFirstOfKey(message), ONE_HOLDER, message, "overtakes another of its key");
        } else {
            checkOrder(consumer, message);
        }
        if (usage == ModelQueue.Usage.SINGLE_ACTIVE && !consumer.isGet()) {
            int others = reference.count(
                    one -> one.holder != null && one.holder != consumer && !one.holder.isGet() && !isLeftBehind(one));
            simulation.check(others == 0, RECEIVER, consumer, "is not the only active consumer");
        }
        return new Held(message, attempt);
    }

    private boolean isFirstOfKey(ModelMessage message) {
        return reference.count(one -> one.offset < message.offset && one.isOpen() && one.sharesKey(message)) == 0;
    }

    private void checkOrder(ModelConsumer consumer, ModelMessage message) {
        for (ModelMessage other : reference.messages()) {
            if (other.isOpen() && !other.mayBePurged && ModelMessage.QUEUE_ORDER.compare(other, message) < 0) {
                simulation.check(mayOvertake(message, other), ORDER, message, "overtakes", other.state, other);
            }
        }
        if (message.attempt == 1) {
            Long last = lastOffsets.put(new Sequence(consumer, message.priority), message.offset);
            simulation.check(last == null || last < message.offset, ORDER, message, "arrives after a later one");
        }
    }

    private boolean mayOvertake(ModelMessage message, ModelMessage earlier) {
        boolean wasReturned = earlier.attempt > (earlier.state == State.LEASED ? 1 : 0);
        boolean wasKnown =
                earlier.knownNanos < message.chosenNanos || (!wasReturned && earlier.offset < message.offset);
        if (!wasKnown) {
            return true;
        }
        if (usage == ModelQueue.Usage.LONE) {
            return earlier.receiver != null && !crashed.contains(earlier.receiver);
        }
        return earlier.state == State.LEASED
                ? earlier.chosenNanos <= message.chosenNanos || message.hasAppendLease
                : reference.seemsLeased(earlier);
    }

    /** A message beyond a limit is kept for a second if a consumer may be about to pull it. */
    void awaitLimits() {
        if (consumers.stream().anyMatch(ModelConsumer::mayPull)
                && reference.exceedsLimits(reference.all(State.READY))) {
            simulation.run(3 * Simulation.SECONDS);
        }
    }

    /** Checks a queue whose leader has had the time to finish all its work. */
    void checkAtRest() {
        awaitLimits();
        List<ModelMessage> leased = reference.all(State.LEASED);
        List<ModelMessage> ready = reference.all(State.READY);
        if (!consumers.isEmpty()) {
            leased.forEach(
                    one -> simulation.check(one.holder != null, PROGRESS, one, "is leased, but no client has it"));
        }
        simulation.check(!reference.exceedsLimits(ready), COUNT, "the limits are exceeded by", ready);
        for (ModelConsumer consumer : withRoom()) {
            ready.forEach(
                    one -> simulation.check(!isFirstOfKey(one), PROGRESS, one, "is ready, and", consumer, "has room"));
        }
    }

    /** Checks a queue that has rested for longer than any time to live. Messages behind its head may be unread. */
    void checkExpired() {
        List<ModelMessage> ready = reference.all(State.READY);
        if (!ready.isEmpty()
                && usage != ModelQueue.Usage.KEYED
                && reference.policy().settings().limits().areSet()) {
            ModelMessage head = ready.get(0);
            long ttl = head.attempt > 0
                    ? head.ownTtlMillis
                    : Math.min(head.ownTtlMillis, reference.policy().maxAgeMillis());
            simulation.check(reference.ageMillis(head) < ttl, COUNT, head, "has not expired");
        }
    }

    /** Returns the consumers of which one has to get the next message. */
    List<ModelConsumer> withRoom() {
        List<ModelConsumer> found =
                consumers.stream().filter(ModelConsumer::hasRoom).toList();
        if (usage == ModelQueue.Usage.SINGLE_ACTIVE) {
            boolean isCertain = found.size() == consumers.size()
                    && reference.all(State.LEASED).stream().allMatch(this::isLeftBehind);
            return isCertain ? found : List.of();
        }
        return found;
    }
}
