package io.millrace.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.grpc.ManagedChannel;
import io.grpc.netty.NettyChannelBuilder;
import io.millrace.client.ClientConfig;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.GroupDescription;
import io.millrace.client.InvalidRequestException;
import io.millrace.client.MillraceClient;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueDescription;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueWorker;
import io.millrace.client.Subscription;
import io.millrace.testing.FullStage;
import io.millrace.v1.ProduceServiceGrpc;
import io.millrace.v1.PublishRecord;
import io.millrace.v1.PublishRequest;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** What grows old in a broker and its clients does so when a test turns the clock. */
@Timeout(60)
@ExtendWith(MillraceExtension.class)
@FullStage
class TurnedTimeTest {
    private final Queue<String> handled = new ConcurrentLinkedQueue<>();

    private void handle(ConsumerRecord record) {
        handled.add(new String(Objects.requireNonNull(record.value()), UTF_8));
    }

    private static void send(MillraceClient client, String topic, String value) {
        try (Producer producer = client.newProducer()) {
            producer.send(ProducerRecord.of(topic, "k".getBytes(UTF_8), value.getBytes(UTF_8)))
                    .join();
        }
    }

    private static long owners(Sandbox millrace, String group) {
        return millrace.client().groups().describe(group).partitions().stream()
                .map(GroupDescription.Partition::owner)
                .distinct()
                .count();
    }

    @Test
    void aMemberThatHangsLosesItsPartitionsWhenItsSessionEnds(Sandbox millrace) {
        String orders = millrace.topic("orders", 4);
        String billing = millrace.name("billing");
        MillraceClient other = millrace.connect(ClientConfig.of(millrace.bootstrap()));
        try (Subscription mine =
                millrace.client().subscribe(orders).group(billing).handle(this::handle)) {
            Instant joined = millrace.clock().instant();
            Subscription theirs = other.subscribe(orders).group(billing).handle(record -> {});
            // The group does not exist until its first member has joined in the background.
            await().ignoreException(InvalidRequestException.class).until(() -> owners(millrace, billing) == 2);
            long hungNanos = System.nanoTime();
            millrace.hang(other);
            Instant hung = millrace.clock().instant();

            advanceTo(millrace, joined.plusSeconds(8));
            if (owners(millrace, billing) != 2) { // the clock also runs by itself
                assertThat(millrace.clock().instant()).isAfter(joined.plusSeconds(10));
            }

            advanceTo(millrace, hung.plusSeconds(12));
            // The coordinator extends sessions by its own pauses, which cannot have been longer than the real time.
            advanceTo(millrace, hung.plusSeconds(12).plusNanos(System.nanoTime() - hungNanos));
            assertThat(members(millrace.client(), billing)).hasSize(1);
            await().atMost(Jobs.SOON).until(() -> owners(millrace, billing) == 1);
            assertThat(mine.parked()).isEmpty();
            assertThat(theirs.parked()).isEmpty();
        }
    }

    /** In long steps the clock would leap, which the coordinator takes for a pause of its own process. */
    private static void advanceTo(Sandbox millrace, Instant time) {
        while (millrace.clock().instant().isBefore(time)) {
            millrace.clock().advance(Duration.ofMillis(500));
        }
    }

    @Test
    void aMemberThatLivesKeepsItsPartitionsForAMonth(Sandbox millrace, MillraceClient client) {
        String orders = millrace.topic("orders", 2);
        String billing = millrace.name("billing");
        Instant before = millrace.clock().instant();
        try (Subscription subscription = client.subscribe(orders).group(billing).handle(this::handle)) {
            send(client, orders, "before");
            await().until(() -> handled.size() == 1);
            List<String> members = members(client, billing);
            long begin = System.nanoTime();
            millrace.clock().advance(Duration.ofDays(30));
            System.out.printf(
                    "test kit: 30 days in %d ms%n",
                    Duration.ofNanos(System.nanoTime() - begin).toMillis());
            assertThat(members(client, billing)).isEqualTo(members);
            send(client, orders, "after");
            await().until(() -> handled.size() == 2);
            assertThat(subscription.parked()).isEmpty();
        }
        assertThat(handled).containsExactly("before", "after");
        assertThat(millrace.clock().instant()).isAfter(before.plus(Duration.ofDays(30)));
    }

    private static List<String> members(MillraceClient client, String group) {
        return client.groups().describe(group).members().stream()
                .map(GroupDescription.Member::id)
                .toList();
    }

    @Test
    void aHandlerTriesAgainAfterItsPauses(Sandbox millrace, MillraceClient client) {
        String orders = millrace.topic("orders");
        Queue<Instant> attempts = new ConcurrentLinkedQueue<>();
        try (Subscription subscription = client.subscribe(orders)
                .attempts(4)
                .backoff(Duration.ofHours(1), Duration.ofHours(10))
                .retryParkedAfter(Duration.ZERO)
                .handle(record -> {
                    attempts.add(millrace.clock().instant());
                    throw new IllegalStateException("the bank is closed");
                })) {
            send(client, orders, "an order");
            await().until(() -> attempts.size() == 1);
            millrace.clock().advance(Duration.ofDays(1));
            assertThat(attempts).hasSize(4);
            assertThat(subscription.parked())
                    .singleElement()
                    .satisfies(key -> assertThat(key.attempts()).isEqualTo(4));
        }
    }

    @Test
    void aParkedKeyResumesAfterAnOutage(Sandbox millrace, MillraceClient client) {
        String orders = millrace.topic("orders");
        Instant repaired = millrace.clock().instant().plusSeconds(20);
        Queue<Long> tried = new ConcurrentLinkedQueue<>();
        Queue<Long> handled = new ConcurrentLinkedQueue<>();
        try (Subscription subscription = client.subscribe(orders).handle(record -> {
            tried.add(record.offset());
            if (millrace.clock().instant().isBefore(repaired)) {
                throw new IllegalStateException("the database is down");
            }
            handled.add(record.offset());
        })) {
            send(client, orders, "an order");
            await().until(() -> !tried.isEmpty());
            millrace.clock().advance(Duration.ofSeconds(5));
            assertThat(subscription.parked()).hasSize(1);

            millrace.clock().advance(Duration.ofSeconds(30));

            await().until(() -> handled.size() == 1);
            assertThat(subscription.parked()).isEmpty();
        }
    }

    /** The leaps of the clock are much longer than the lease by then. */
    @Test
    void aMessageThatBecomesDueIsHandledBeforeTheClockMovesOn(Sandbox millrace, MillraceClient client) {
        String topic = millrace.topic("jobs");
        String queue = millrace.name("work");
        Duration pause = Duration.ofSeconds(10);
        client.queues()
                .create(
                        queue,
                        topic,
                        true,
                        QueueSettings.DEFAULT.withRetries(QueueSettings.Backoff.FIXED, pause, pause));
        try (Producer producer = client.newProducer()) {
            producer.send(ProducerRecord.of(topic, new byte[1]).deliveredAfter(Duration.ofMinutes(30)))
                    .join();
        }
        try (QueueWorker _ = client.work(queue).handle(message -> {
            LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(200)); // the work
            handled.add("attempt " + message.attempt() + " after " + message.failures() + " failures");
            if (message.attempt() == 1) {
                throw new IllegalStateException("the bank is closed");
            }
        })) {
            millrace.clock().advance(Duration.ofHours(1));
            assertThat(handled).containsExactly("attempt 1 after 0 failures", "attempt 2 after 1 failures");
            assertThat(Jobs.sum(client, queue, QueueDescription.Partition::acked))
                    .isOne();
        }
    }

    /** The broker knows a request that comes again for seven days. */
    @Test
    void aProducerIsForgottenAfterItsExpiry(Sandbox millrace) {
        PublishRequest request = PublishRequest.newBuilder()
                .setTopic(millrace.topic("orders"))
                .setProducer("till")
                .setSequence(1)
                .addRecords(PublishRecord.newBuilder().setPartition(0))
                .build();
        ManagedChannel channel = NettyChannelBuilder.forTarget(millrace.bootstrap())
                .usePlaintext()
                .build();
        try {
            assertThat(isDuplicate(channel, request)).isFalse();
            millrace.clock().advance(Duration.ofDays(6));
            assertThat(isDuplicate(channel, request)).isTrue();
            millrace.clock().advance(Duration.ofDays(2));
            // Shard time is that of the last entry.
            send(millrace.client(), request.getTopic(), "anything");
            millrace.clock().advance(Duration.ofMinutes(11));
            assertThat(isDuplicate(channel, request)).isFalse();
        } finally {
            channel.shutdownNow();
        }
    }

    private static boolean isDuplicate(ManagedChannel channel, PublishRequest request) {
        return ProduceServiceGrpc.newBlockingStub(channel)
                .publish(request)
                .getResults(0)
                .getDuplicate();
    }
}
