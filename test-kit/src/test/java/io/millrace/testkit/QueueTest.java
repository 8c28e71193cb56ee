package io.millrace.testkit;

import static io.millrace.testkit.Jobs.FAST;
import static io.millrace.testkit.Jobs.SOON;
import static io.millrace.testkit.Jobs.awaitDone;
import static io.millrace.testkit.Jobs.number;
import static io.millrace.testkit.Jobs.publish;
import static io.millrace.testkit.Jobs.sum;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.millrace.client.BrowsedMessage;
import io.millrace.client.ClientConfig;
import io.millrace.client.InvalidRequestException;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Placement;
import io.millrace.client.PoisonException;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueDescription;
import io.millrace.client.QueueLimits;
import io.millrace.client.QueueReason;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueWorker;
import io.millrace.client.Queues;
import io.millrace.client.RetryAfterException;
import io.millrace.testing.FullStage;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Work queues with a real broker: what workers get, and when. */
@Timeout(120)
@ExtendWith(MillraceExtension.class)
@FullStage
class QueueTest {
    private static MillraceClient second(Sandbox millrace) {
        return millrace.connect(ClientConfig.of(millrace.bootstrap()));
    }

    @Test
    void eachMessageIsDoneOnceByOneOfTheWorkers(Sandbox millrace, MillraceClient client) {
        String topic = millrace.topic("jobs", 3);
        publish(client, topic, 0, 100, 20);
        String queue = millrace.name("work");
        assertThat(client.queues()
                        .create(queue, topic, true, QueueSettings.DEFAULT)
                        .topic())
                .isEqualTo(topic);
        ConcurrentLinkedQueue<Integer> seen = new ConcurrentLinkedQueue<>();
        try (QueueWorker one = client.work(queue).concurrency(4).handle(message -> seen.add(number(message)));
                QueueWorker other = second(millrace).work(queue).concurrency(4).handle(message -> {
                    assertThat(message.attempt()).isEqualTo(1);
                    seen.add(number(message));
                })) {
            publish(client, topic, 100, 1_000, 20);
            awaitDone(client, queue, 1_000);
            assertThat(one).isNotSameAs(other);
        }
        assertThat(seen).hasSize(1_000).doesNotHaveDuplicates();
        assertThat(client.queues().list()).anyMatch(known -> known.name().equals(queue));
        client.queues().delete(queue, false);
        assertThat(client.queues().list()).noneMatch(known -> known.name().equals(queue));
        assertThatThrownBy(() -> client.queues().describe(queue)).isInstanceOf(InvalidRequestException.class);
    }

    @Test
    void whatFailsIsTriedAgainThenLiesAsideWithItsReasonUntilItIsRedriven(Sandbox millrace, MillraceClient client) {
        String topic = millrace.topic("jobs", 2);
        String queue = millrace.name("work");
        client.queues().create(queue, topic, true, FAST.withMaxFailures(3));
        publish(client, topic, 0, 20, 20);
        Map<Integer, AtomicInteger> attempts = new ConcurrentHashMap<>();
        try (QueueWorker _ = client.work(queue).concurrency(4).handle(message -> {
            int attempt = attempts.computeIfAbsent(number(message), any -> new AtomicInteger())
                    .incrementAndGet();
            assertThat(message.attempt()).isEqualTo(attempt);
            switch (number(message)) {
                case 3 -> throw new IllegalStateException("no " + attempt);
                case 5 -> throw new PoisonException("never");
                case 7 -> {
                    if (attempt < 6) {
                        throw RetryAfterException.notYet("later", Duration.ofMillis(1));
                    }
                }
                default -> {}
            }
        })) {
            awaitDone(client, queue, 18);
        }
        assertThat(attempts.get(3)).hasValue(3);
        assertThat(attempts.get(5)).hasValue(1);
        assertThat(attempts.get(7)).hasValue(6);
        List<BrowsedMessage> dead = client.queues().dead(queue, 100);
        assertThat(dead).hasSize(2).allMatch(one -> one.state().equals("dead"));
        assertThat(dead)
                .extracting(one -> number(one.message()) + " " + one.ended() + " "
                        + one.message().lastReason())
                .containsExactlyInAnyOrder("3 failed IllegalStateException: no 3", "5 rejected never");
        assertThatThrownBy(() -> client.queues().delete(queue, false)).hasMessageContaining("2 dead messages");

        assertThat(client.queues().planRedrive(queue, new Queues.Redrive("never", 0, false)))
                .isEqualTo(1);
        ConcurrentLinkedQueue<Integer> again = new ConcurrentLinkedQueue<>();
        try (QueueWorker _ = client.work(queue).handle(message -> again.add(number(message)))) {
            assertThat(client.queues().redrive(queue, Queues.Redrive.ALL)).isEqualTo(2);
            awaitDone(client, queue, 20);
        }
        assertThat(again).containsExactlyInAnyOrder(3, 5);
        assertThat(sum(client, queue, QueueDescription.Partition::dead)).isZero();
    }

    @Test
    void theQueueOfATopicWithMorePartitionsDeliversTheirMessages(Sandbox millrace, MillraceClient client) {
        String topic = millrace.name("jobs");
        client.admin().createTopic(NewTopic.of(topic, 2).placedBy(Placement.MODULO));
        String queue = millrace.name("work");
        client.queues().create(queue, topic, true, FAST);
        assertThatThrownBy(() -> client.admin().addPartitions(topic, 5)).hasMessageContaining("of each key in order");
        client.queues().alter(queue, FAST.withKeyed(false));
        publish(client, topic, 0, 100, 20);
        ConcurrentLinkedQueue<Integer> partitions = new ConcurrentLinkedQueue<>();
        try (QueueWorker _ = client.work(queue).handle(message -> partitions.add(message.partition()))) {
            awaitDone(client, queue, 100);
            assertThat(client.admin().addPartitionsAllowingReordering(topic, 5).partitions())
                    .hasSize(5);
            publish(second(millrace), topic, 100, 500, 20);
            awaitDone(client, queue, 500);
        }
        assertThat(partitions).hasSize(500).contains(0, 1, 2, 3, 4);
    }

    @Test
    void ofAKeyOneIsOutAtATimeAndInOrderAlsoAfterFailures(Sandbox millrace, MillraceClient client) {
        String topic = millrace.topic("jobs", 2);
        String queue = millrace.name("work");
        client.queues().create(queue, topic, true, FAST.withMaxFailures(0));
        int keys = 10;
        publish(client, topic, 0, 500, keys);
        Map<Integer, Integer> next = new ConcurrentHashMap<>();
        Map<Integer, Boolean> busy = new ConcurrentHashMap<>();
        ConcurrentLinkedQueue<String> wrong = new ConcurrentLinkedQueue<>();
        try (QueueWorker _ = client.work(queue).concurrency(16).handle(message -> {
            int number = number(message);
            int key = number % keys;
            if (busy.put(key, true) != null) {
                wrong.add("two of key " + key);
            }
            try {
                if (next.getOrDefault(key, key) != number) {
                    wrong.add(number + " came before " + next.get(key));
                }
                if (ThreadLocalRandom.current().nextInt(5) == 0) {
                    throw new IllegalStateException("bad luck");
                }
                next.put(key, number + keys);
            } finally {
                busy.remove(key);
            }
        })) {
            awaitDone(client, queue, 500);
        }
        assertThat(wrong).isEmpty();
    }

    @Test
    void manyAreHandledTogetherButOfAKeyOne(Sandbox millrace, MillraceClient client) {
        String topic = millrace.topic("jobs", 3);
        String queue = millrace.name("work");
        client.queues().create(queue, topic, true, FAST);
        publish(client, topic, 0, 1_000, 50);
        ConcurrentLinkedQueue<Integer> seen = new ConcurrentLinkedQueue<>();
        ConcurrentLinkedQueue<String> wrong = new ConcurrentLinkedQueue<>();
        AtomicInteger most = new AtomicInteger();
        try (QueueWorker _ = client.work(queue).concurrency(2).handleTogether(20, messages -> {
            most.accumulateAndGet(messages.size(), Math::max);
            if (messages.size() > 20
                    || messages.stream().map(one -> number(one) % 50).distinct().count() < messages.size()) {
                wrong.add(messages.toString());
            }
            messages.forEach(one -> seen.add(number(one)));
        })) {
            awaitDone(client, queue, 1_000);
        }
        assertThat(wrong).isEmpty();
        assertThat(most).hasValueGreaterThan(1);
        assertThat(seen).hasSize(1_000).doesNotHaveDuplicates();
    }

    @Test
    void aJobThatTakesLongerThanItsLeaseIsDoneOnce(Sandbox millrace, MillraceClient client) throws Exception {
        String topic = millrace.topic("jobs", 1);
        String queue = millrace.name("work");
        client.queues().create(queue, topic, true, FAST.withLease(Duration.ofSeconds(10)));
        publish(client, topic, 0, 1, 1);
        AtomicInteger attempts = new AtomicInteger();
        CountDownLatch begun = new CountDownLatch(1);
        CountDownLatch end = new CountDownLatch(1);
        try (QueueWorker _ = client.work(queue).handle(message -> {
            attempts.incrementAndGet();
            begun.countDown();
            end.await();
        })) {
            begun.await();
            assertThat(client.queues().explain(queue))
                    .extracting(QueueReason::kind)
                    .containsExactly("all_leased");
            for (int step = 0; step < 10; step++) {
                millrace.clock().advance(Duration.ofSeconds(2));
            }
            end.countDown();
            awaitDone(client, queue, 1);
        }
        assertThat(attempts).hasValue(1);
    }

    @Test
    void whatAWorkerHadThatIsGoneGoesToAnother(Sandbox millrace, MillraceClient client) throws Exception {
        String topic = millrace.topic("jobs", 1);
        String queue = millrace.name("work");
        client.queues().create(queue, topic, true, FAST);
        publish(client, topic, 0, 5, 5);
        CountDownLatch begun = new CountDownLatch(5);
        MillraceClient dying = second(millrace);
        QueueWorker hung = dying.work(queue)
                .drainTimeout(Duration.ZERO)
                .concurrency(5)
                .handle(message -> {
                    begun.countDown();
                    new CountDownLatch(1).await();
                });
        begun.await();
        millrace.hang(dying);
        ConcurrentLinkedQueue<String> seen = new ConcurrentLinkedQueue<>();
        try (QueueWorker worker = client.work(queue)
                .concurrency(5)
                .handle(message -> seen.add(
                        number(message) + " attempt " + message.attempt() + " failures " + message.failures()))) {
            millrace.clock().advance(QueueSettings.DEFAULT.lease().plusSeconds(2));
            awaitDone(client, queue, 5);
            assertThat(worker).isNotSameAs(hung);
        }
        assertThat(seen)
                .containsExactlyInAnyOrder(
                        "0 attempt 2 failures 1",
                        "1 attempt 2 failures 1",
                        "2 attempt 2 failures 1",
                        "3 attempt 2 failures 1",
                        "4 attempt 2 failures 1");
    }

    @Test
    void whatIsPublishedForLaterComesWhenItIsDueAndHoldsUpNothing(Sandbox millrace, MillraceClient client) {
        String topic = millrace.topic("jobs", 1);
        String queue = millrace.name("work");
        client.queues().create(queue, topic, true, FAST);
        try (Producer producer = client.newProducer()) {
            producer.send(ProducerRecord.of(topic, "key-0".getBytes(UTF_8), "100".getBytes(UTF_8))
                            .deliveredAfter(Duration.ofDays(30)))
                    .join();
        }
        publish(client, topic, 0, 10, 1);
        ConcurrentLinkedQueue<Integer> seen = new ConcurrentLinkedQueue<>();
        try (QueueWorker _ = client.work(queue).handle(message -> seen.add(number(message)))) {
            await().atMost(SOON).until(() -> seen.size() == 10);
        }
        assertThat(sum(client, queue, QueueDescription.Partition::pending)).isEqualTo(1);
        millrace.clock().advance(Duration.ofDays(29));
        try (QueueWorker _ = client.work(queue).handle(message -> seen.add(number(message)))) {
            millrace.clock().advance(Duration.ofHours(1));
            assertThat(seen).hasSize(10);
            millrace.clock().advance(Duration.ofDays(1));
            awaitDone(client, queue, 11);
        }
        assertThat(seen).hasSize(11).contains(100);
    }

    @Test
    void theMostUrgentComeFirstAndEachKeyKeepsItsOrder(Sandbox millrace, MillraceClient client) {
        String topic = millrace.topic("jobs", 1);
        String queue = millrace.name("work");
        client.queues().create(queue, topic, true, FAST);
        try (Producer producer = client.newProducer()) {
            List<CompletableFuture<?>> sent = new ArrayList<>();
            for (int n = 0; n < 40; n++) {
                // Of the key "same" the last one is the most urgent.
                String key = n < 10 ? "same" : "key-" + n;
                sent.add(producer.send(ProducerRecord.of(
                                topic, key.getBytes(UTF_8), String.valueOf(n).getBytes(UTF_8))
                        .withPriority(n < 10 ? n : n % 4)));
            }
            sent.forEach(CompletableFuture::join);
        }
        List<Integer> expected = new ArrayList<>();
        for (int priority = 3; priority >= 0; priority--) {
            for (int n = 10; n < 40; n++) {
                if (n % 4 == priority) {
                    expected.add(n);
                }
            }
        }
        ConcurrentLinkedQueue<Integer> seen = new ConcurrentLinkedQueue<>();
        try (QueueWorker _ = client.work(queue).concurrency(1).handle(message -> seen.add(number(message)))) {
            awaitDone(client, queue, 40);
        }
        assertThat(seen.stream().filter(n -> n < 10)).isSorted();
        assertThat(seen.stream().filter(n -> n >= 10)).containsExactlyElementsOf(expected);
    }

    @Test
    void whatNobodyIsDoneWithInTimeLiesAsideAndIsDoneOnceItIsRedriven(Sandbox millrace, MillraceClient client) {
        String topic = millrace.topic("jobs", 1);
        String queue = millrace.name("work");
        client.queues()
                .create(queue, topic, true, FAST.withLimits(QueueLimits.NONE.withTimeToLive(Duration.ofMinutes(10))));
        publish(client, topic, 0, 5, 5);
        try (Producer producer = client.newProducer()) {
            producer.send(ProducerRecord.of(topic, "key-9".getBytes(UTF_8), "9".getBytes(UTF_8))
                            .expiresAfter(Duration.ofMinutes(1)))
                    .join();
        }
        millrace.clock().advance(Duration.ofMinutes(2));
        await().atMost(SOON) // without a worker
                .untilAsserted(() -> assertThat(client.queues().dead(queue, 100))
                        .extracting(one -> one.state() + " " + number(one.message()))
                        .containsExactly("expired 9"));
        millrace.clock().advance(Duration.ofMinutes(9));
        await().atMost(SOON)
                .untilAsserted(() -> assertThat(sum(client, queue, QueueDescription.Partition::expired))
                        .isEqualTo(6));
        assertThat(sum(client, queue, QueueDescription.Partition::pending)).isZero();
        ConcurrentLinkedQueue<Integer> seen = new ConcurrentLinkedQueue<>();
        try (QueueWorker _ = client.work(queue).handle(message -> seen.add(number(message)))) {
            publish(client, topic, 10, 12, 2);
            awaitDone(client, queue, 2);
            assertThat(client.queues().redrive(queue, Queues.Redrive.ALL)).isEqualTo(6);
            awaitDone(client, queue, 8);
        }
        assertThat(seen).containsExactlyInAnyOrder(10, 11, 0, 1, 2, 3, 4, 9);
    }

    @Test
    void whatExpiresIsGoneWhereTheQueueSaysSo(Sandbox millrace, MillraceClient client) {
        String topic = millrace.topic("jobs", 1);
        String queue = millrace.name("work");
        QueueLimits limits = new QueueLimits(Duration.ofMinutes(1), 0, 0, true);
        client.queues().create(queue, topic, true, FAST.withLimits(limits));
        assertThat(client.queues().describe(queue).queue().settings().limits()).isEqualTo(limits);
        publish(client, topic, 0, 20, 3);
        millrace.clock().advance(Duration.ofMinutes(2));
        await().atMost(SOON)
                .untilAsserted(() -> assertThat(sum(client, queue, QueueDescription.Partition::expired))
                        .isEqualTo(20));
        assertThat(client.queues().dead(queue, 100)).isEmpty();
        assertThat(sum(client, queue, QueueDescription.Partition::pending)).isZero();
    }

    @Test
    void aQueueKeepsNoMoreThanItIsTo(Sandbox millrace, MillraceClient client) {
        String topic = millrace.topic("jobs", 1);
        String queue = millrace.name("work");
        client.queues().create(queue, topic, true, FAST.withLimits(QueueLimits.NONE.withMaxMessages(10)));
        try (Producer producer = client.newProducer()) {
            producer.send(ProducerRecord.of(topic, "urgent".getBytes(UTF_8), "1000".getBytes(UTF_8))
                            .withPriority(1))
                    .join();
        }
        publish(client, topic, 0, 3_000, 7);
        await().atMost(SOON) // without a worker
                .untilAsserted(() -> assertThat(sum(client, queue, QueueDescription.Partition::surplus))
                        .isEqualTo(2_991));
        assertThat(sum(client, queue, QueueDescription.Partition::pending)).isEqualTo(10);
        assertThat(sum(client, queue, QueueDescription.Partition::dead)).isEqualTo(2_991);
        ConcurrentLinkedQueue<Integer> seen = new ConcurrentLinkedQueue<>();
        try (QueueWorker _ = client.work(queue).handle(message -> seen.add(number(message)))) {
            awaitDone(client, queue, 10);
        }
        assertThat(seen)
                .containsExactlyInAnyOrder(1_000, 2_991, 2_992, 2_993, 2_994, 2_995, 2_996, 2_997, 2_998, 2_999);
    }

    @Test
    void aQueueOnAnotherTopicDoesNotCountAsPresent(Sandbox millrace, MillraceClient client) {
        String topic = millrace.topic("jobs", 1);
        String other = millrace.topic("other", 1);
        String queue = millrace.name("work");
        client.queues().create(queue, topic, true, FAST);
        assertThat(client.queues().createIfAbsent(queue, topic, true, FAST).topic())
                .isEqualTo(topic);
        assertThatThrownBy(() -> client.queues().createIfAbsent(queue, other, true, FAST))
                .isInstanceOf(InvalidRequestException.class)
                .hasMessageContaining(topic);
    }

    @Test
    void deadMessagesGoToATopicOfTheirOwnWithTheirHistory(Sandbox millrace, MillraceClient client) {
        String topic = millrace.topic("jobs", 2);
        String letters = millrace.topic("dead", 1);
        String queue = millrace.name("work");
        assertThatThrownBy(() -> client.queues().create(queue, topic, true, FAST.withDeadLetterTopic(topic)))
                .isInstanceOf(InvalidRequestException.class);
        client.queues().create(queue, topic, true, FAST.withMaxFailures(2).withDeadLetterTopic(letters));
        publish(client, topic, 0, 100, 100);
        try (QueueWorker _ = client.work(queue).concurrency(4).handle(message -> {
            if (number(message) % 10 == 0) {
                throw new IllegalStateException("no luck");
            }
        })) {
            awaitDone(client, queue, 90);
            await().atMost(SOON).until(() -> sum(client, queue, QueueDescription.Partition::dead) == 0);
        }
        String second = millrace.name("letters");
        client.queues().create(second, letters, true, FAST);
        Map<Integer, Map<String, String>> seen = new ConcurrentHashMap<>();
        try (QueueWorker _ = client.work(second).handle(message -> {
            Map<String, String> headers = new ConcurrentHashMap<>();
            message.headers()
                    .forEach(header ->
                            headers.put(header.key(), new String(Objects.requireNonNull(header.value()), UTF_8)));
            assertThat(seen.put(number(message), headers)).isNull();
        })) {
            awaitDone(client, second, 10);
        }
        assertThat(seen).containsOnlyKeys(0, 10, 20, 30, 40, 50, 60, 70, 80, 90);
        assertThat(seen.values())
                .allSatisfy(headers -> assertThat(headers)
                        .containsEntry("millrace-dead-queue", queue)
                        .containsEntry("millrace-dead-reason", "IllegalStateException: no luck")
                        .containsEntry("millrace-dead-failures", "2")
                        .containsEntry("millrace-dead-hops", "1")
                        .hasEntrySatisfying(
                                "millrace-dead-origin",
                                origin -> assertThat(origin).startsWith(topic + "/")));
    }

    /** The copy at each death and the periodic copy overlap here. */
    @Test
    void aDeadMessageIsCopiedOnceWhileNoLeaderChanges(Sandbox millrace, MillraceClient client) {
        int messages = 600;
        String topic = millrace.topic("jobs", 1);
        String letters = millrace.topic("dead", 1);
        String queue = millrace.name("work");
        client.queues().create(queue, topic, true, FAST.withDeadLetterTopic(letters));
        publish(client, topic, 0, messages, 1);
        try (QueueWorker _ = client.work(queue).handle(message -> {
            throw new PoisonException("never");
        })) {
            await().atMost(Duration.ofSeconds(90))
                    .until(() -> client.queues().describe(queue).partitions().stream()
                            .allMatch(one -> one.pending() == 0 && one.dead() == 0));
        }
        assertThat(client.admin().describeTopic(letters).partitions().get(0).logEnd())
                .isEqualTo(messages);
    }

    @Test
    void whatAWorkerLeftUntouchedGoesToTheNextOneAtOnce(Sandbox millrace, MillraceClient client) throws Exception {
        String topic = millrace.topic("jobs", 1);
        String queue = millrace.name("work");
        client.queues().create(queue, topic, true, FAST.withLease(Duration.ofHours(1)));
        publish(client, topic, 0, 100, 3);
        CountDownLatch enough = new CountDownLatch(10);
        ConcurrentLinkedQueue<Integer> seen = new ConcurrentLinkedQueue<>();
        try (QueueWorker _ = client.work(queue).concurrency(3).handle(message -> {
            seen.add(number(message));
            enough.countDown();
        })) {
            enough.await();
        }
        millrace.clock().advance(Duration.ofSeconds(10)); // the broker gives the worker up
        try (QueueWorker _ = client.work(queue).concurrency(3).handle(message -> seen.add(number(message)))) {
            awaitDone(client, queue, 100);
        }
        assertThat(seen).hasSize(100).doesNotHaveDuplicates();
    }
}
