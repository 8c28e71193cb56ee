package io.millrace.broker.queue.admin;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.produce.PlainRecords.Plain;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultCodec;
import io.millrace.error.FaultException;
import io.millrace.management.wire.StoredMessages;
import io.millrace.protocol.Faults;
import io.millrace.record.DeadLetterHeaders;
import io.millrace.record.LogRecord;
import io.millrace.replication.state.PartitionId;
import io.millrace.v1.MessageDeath;
import io.millrace.v1.PublishResponse;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Publishes dead letters to the queues that they name. A publisher can forge that name, so the caller needs the right to
 * publish there. Blocks for up to the deadline.
 *
 * @param queue the dead-letter queue
 */
public record DeadLetterSources(QueueCore core, AmqpQueues amqp, Caller caller, String queue, long deadlineNanos) {
    private static final Pattern ORIGIN = Pattern.compile("([^/]+)/([0-9]{1,9})/[0-9]+");

    /** Publishes the letters that have come through a dead-letter exchange. */
    public interface AmqpQueues {
        /** Completes when the queue of the death has stored the message. Messages keep the order of the calls. */
        CompletableFuture<?> restore(Caller caller, LogRecord record, MessageDeath death);
    }

    /** @param death the latest; without a queue if the record is not a dead letter */
    record Letter(LogRecord record, MessageDeath death) {
        static Letter of(LogRecord record) {
            return new Letter(
                    record,
                    StoredMessages.deaths(record).stream().findFirst().orElse(MessageDeath.getDefaultInstance()));
        }

        long offset() {
            return record.offset();
        }

        /** Whether a queue has copied it to its dead-letter topic. */
        boolean isNative() {
            return !StoredMessages.text(record.headers(), DeadLetterHeaders.QUEUE)
                    .isEmpty();
        }
    }

    /** Returns why letters cannot be returned, by their offsets. */
    Map<Long, Fault> check(List<Letter> letters) {
        Map<Long, Fault> problems = new HashMap<>();
        letters.forEach(letter -> attempt(List.of(letter), problems, () -> source(letter)));
        return problems;
    }

    /** Returns a fault for each message that no other queue has dead-lettered, by its offset. */
    Map<Long, Fault> checkDeadLettered(List<Letter> letters) {
        Map<Long, Fault> problems = new HashMap<>();
        letters.forEach(letter -> attempt(List.of(letter), problems, () -> sourceName(letter)));
        return problems;
    }

    /** Publishes letters. Returns why they may not be stored, by their offsets. */
    Map<Long, Fault> publish(List<Letter> letters) {
        Map<Long, Fault> problems = new HashMap<>();
        Map<PartitionId, List<Letter>> byPartition = new HashMap<>();
        Map<Letter, CompletableFuture<?>> sent = new HashMap<>();
        for (Letter letter : letters) {
            attempt(List.of(letter), problems, () -> {
                PartitionId source = source(letter);
                core.loader().admission().tenant(caller).requireStorage();
                if (letter.isNative()) {
                    byPartition
                            .computeIfAbsent(source, any -> new ArrayList<>())
                            .add(letter);
                } else if (deadlineNanos - core.admin().nanos().getAsLong() > 0) {
                    sent.put(letter, amqp.restore(caller, letter.record(), letter.death()));
                } else {
                    throw refusal("The request has timed out.");
                }
            });
        }
        byPartition.forEach((partition, some) -> attempt(some, problems, () -> append(partition, some, problems)));
        sent.forEach((letter, stored) -> attempt(
                List.of(letter),
                problems,
                () -> Waiting.await(stored, "", deadlineNanos, core.admin().nanos())));
        return problems;
    }

    private static void attempt(List<Letter> letters, Map<Long, Fault> problems, Runnable step) {
        try {
            step.run();
        } catch (FaultException e) {
            letters.forEach(letter -> problems.put(letter.offset(), e.fault()));
        }
    }

    @CanIgnoreReturnValue
    private String sourceName(Letter letter) {
        String name = letter.death().getQueue();
        if (name.isEmpty() || name.equals(queue)) {
            throw refusal("The message was not dead-lettered by another queue.");
        }
        return name;
    }

    @CanIgnoreReturnValue
    private PartitionId source(Letter letter) {
        String name = sourceName(letter);
        if (!letter.isNative()) {
            requireWrite(Resource.queue(name));
            return Partitions.idOf(topicOf(name), 0);
        }
        Matcher origin = ORIGIN.matcher(StoredMessages.text(letter.record().headers(), DeadLetterHeaders.ORIGIN));
        if (!origin.matches()) {
            throw refusal("The header " + DeadLetterHeaders.ORIGIN + " is missing or malformed.");
        }
        requireWrite(Resource.topic(origin.group(1)));
        Topic topic = topicOf(name);
        if (!topic.name().equals(origin.group(1))) {
            throw refusal("The source queue now reads another topic.");
        }
        return Partitions.idOf(topic, Integer.parseInt(origin.group(2)));
    }

    private void requireWrite(Resource resource) {
        if (!caller.mayOrReport(Operation.WRITE, resource)) {
            throw Faults.failed(
                    ErrorCode.NOT_AUTHORIZED,
                    resource.path(),
                    "Returning the message requires the WRITE permission on " + resource + ".");
        }
    }

    private Topic topicOf(String source) {
        Topic topic = core.admin().partitions().image().queueTopic(caller.qualify(source));
        QueueEntry entry = topic == null ? null : topic.queues().get(source);
        if (topic == null || entry == null || entry.state() != QueueEntry.State.LIVE) {
            throw refusal("The source queue does not exist. Create it, and try again.");
        }
        return topic;
    }

    private void append(PartitionId partition, List<Letter> letters, Map<Long, Fault> problems) {
        Topic topic = core.admin().partitions().image().topic(partition.topic());
        if (topic == null) {
            throw refusal("The topic of the source queue was deleted.");
        }
        List<Plain> records = letters.stream()
                .map(letter -> DeadLetter.returned(letter.record(), partition.number()))
                .toList();
        PublishResponse response =
                core.deadLetters().calls().publish(topic, partition.number(), records, deadlineNanos);
        for (int i = 0; i < letters.size(); i++) {
            if (response.getResults(i).hasError()) {
                problems.put(
                        letters.get(i).offset(),
                        FaultCodec.decode(response.getResults(i).getError()));
            }
        }
    }

    private FaultException refusal(String problem) {
        return Faults.invalid(QueueEntry.resource(queue), problem);
    }
}
