package io.millrace.amqp;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.Channel;
import com.rabbitmq.client.Connection;
import com.rabbitmq.client.GetResponse;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.ClientConfig;
import io.millrace.client.Groups;
import io.millrace.client.MessagePage;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.OffsetRange;
import io.millrace.client.PoisonException;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueConsumers;
import io.millrace.client.QueueInspector;
import io.millrace.client.QueueInspector.Action;
import io.millrace.client.QueueInspector.Group;
import io.millrace.client.QueueInspector.Outcome;
import io.millrace.client.QueueInspector.Selection;
import io.millrace.client.QueueInspector.View;
import io.millrace.client.QueueSettings;
import io.millrace.client.QueueWorker;
import io.millrace.client.StartAt;
import io.millrace.client.TopicPartition;
import io.millrace.management.QueueStatistics;
import io.millrace.v1.BrowseQueueRequest;
import io.millrace.v1.DeadMessageAction;
import io.millrace.v1.MessageView;
import io.millrace.v1.PartitionRange;
import io.millrace.v1.QueueServiceGrpc;
import io.millrace.v1.ResolveDeadMessagesRequest;
import io.millrace.v1.SearchRequest;
import io.millrace.v1.SubscribedRecord;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.IntStream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** An operator inspects queues with the Java client, while RabbitMQ's client uses them. */
@Timeout(180)
abstract class InspectionCases {
    private static final Duration PATIENCE = Duration.ofSeconds(60);
    private static final AtomicInteger NAMES = new AtomicInteger();

    final String work = "work-" + NAMES.incrementAndGet();
    final String dead = work + ".dead";
    MillraceClient client;
    Connection connection;
    Channel channel;

    /** Returns the broker of the operator (0) or of the AMQP client (1). */
    abstract TestBroker broker(int index);

    @BeforeEach
    final void connect() throws Exception {
        client = Millrace.connect(ClientConfig.builder()
                .bootstrap("127.0.0.1:" + broker(0).grpcPort())
                .forward(true)
                .build());
        connection = broker(1).amqpClients().newConnection();
        channel = connection.createChannel();
        channel.confirmSelect();
    }

    @AfterEach
    final void disconnect() {
        connection.abort();
        client.close();
    }

    final void declare(Map<String, Object> ofWork, Map<String, Object> ofDead) throws IOException {
        Map<String, Object> arguments = new HashMap<>(ofWork);
        arguments.putAll(Map.of("x-dead-letter-exchange", "", "x-dead-letter-routing-key", dead));
        channel.queueDeclare(dead, true, false, false, ofDead);
        channel.queueDeclare(work, true, false, false, arguments);
        channel.queueBind(work, "amq.topic", work + ".*");
    }

    final void publish(int from, int to) throws Exception {
        for (int i = from; i < to; i++) {
            channel.basicPublish(
                    "amq.topic",
                    work + ".eu",
                    new AMQP.BasicProperties.Builder().messageId("id-" + i).build(),
                    ("" + i).getBytes(UTF_8));
        }
        channel.waitForConfirmsOrDie();
    }

    private void reject(int count) throws IOException {
        long expected = channel.messageCount(dead) + count;
        for (int i = 0; i < count; i++) {
            channel.basicReject(channel.basicGet(work, false).getEnvelope().getDeliveryTag(), false);
        }
        await().atMost(PATIENCE).until(() -> channel.messageCount(dead) == expected);
    }

    final List<String> bodies(String queue, View view, int pageSize) {
        List<String> bodies = new ArrayList<>();
        for (MessagePage.Position next = MessagePage.Position.START; next != null; ) {
            MessagePage page = client.queues().inspect(queue).browse(view, next, pageSize);
            page.messages()
                    .forEach(one -> bodies.add(new String(
                            Objects.requireNonNull(one.browsed().message().value()), UTF_8)));
            next = page.next();
        }
        return bodies;
    }

    private List<String> bodies(String queue, View view) {
        return bodies(queue, view, 2);
    }

    private QueueStatistics statistics() {
        return await().atMost(PATIENCE)
                .until(
                        () -> Optional.ofNullable(
                                client.amqpQueues().describe(work).statistics()),
                        Optional::isPresent)
                .orElseThrow();
    }

    final Outcome returnAll() {
        return client.queues().inspect(dead).resolve(Action.RETURN, Selection.ALL);
    }

    @Test
    void browsingShowsEachMessageInOneStateAndChangesNothing() throws Exception {
        declare(Map.of(), Map.of());
        publish(0, 6);
        assertThat(bodies(work, View.READY)).containsExactly("0", "1", "2", "3", "4", "5");
        for (int i = 0; i < 3; i++) {
            assertThat(channel.basicGet(work, false).getEnvelope().isRedeliver())
                    .isFalse();
        }
        channel.basicAck(3, false);
        channel.basicReject(1, true);
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(bodies(work, View.UNACKED)).containsExactly("1"));
        assertThat(bodies(work, View.READY)).containsExactly("0", "3", "4", "5");
        List<Long> found = new ArrayList<>();
        client.queues().inspect(work).search().text(".eu", false).run(one -> found.add(one.offset()));
        assertThat(found).containsExactly(0L, 1L, 3L, 4L, 5L);
        await().atMost(PATIENCE).until(() -> statistics().oldestMillis() > 0);
        channel.queuePurge(work);
        assertThat(bodies(work, View.READY)).isEmpty();
        assertThat(bodies(work, View.UNACKED)).containsExactly("1");
    }

    @Test
    void aSearchMatchesAmqpHeaders() throws Exception {
        declare(Map.of(), Map.of());
        for (int tenant = 0; tenant < 3; tenant++) {
            channel.basicPublish(
                    "",
                    work,
                    new AMQP.BasicProperties.Builder()
                            .headers(Map.of("tenant", tenant))
                            .build(),
                    new byte[1]);
        }
        channel.waitForConfirmsOrDie();
        List<Long> found = new ArrayList<>();
        client.queues()
                .inspect(work)
                .search(View.READY)
                .header("tenant", "1".getBytes(UTF_8))
                .run(one -> found.add(one.offset()));
        assertThat(found).containsExactly(1L);
    }

    @Test
    void theConsumerThatHoldsMessagesCanBeFoundAndDisconnected() throws Exception {
        declare(Map.of("x-single-active-consumer", true), Map.of());
        publish(0, 2);
        channel.basicQos(5);
        channel.basicConsume(work, false, "stuck", (tag, got) -> {}, tag -> {});
        await().atMost(PATIENCE).until(() -> bodies(work, View.UNACKED).size() == 2);
        channel.basicConsume(work, false, "idle", (tag, got) -> {}, tag -> {});
        QueueInspector queue = client.queues().inspect(work);
        List<QueueConsumers.Entry> consumers = queue.consumers().consumers();
        assertThat(consumers)
                .extracting(
                        one -> one.client().tag(),
                        one -> one.client().prefetch(),
                        one -> one.unacked(),
                        one -> one.consuming() && !one.standby())
                .containsExactly(tuple("stuck", 5, 2L, true), tuple("idle", 5, 0L, false));
        assertThat(queue.browse(View.UNACKED, MessagePage.Position.START, 1)
                        .messages()
                        .get(0)
                        .holder())
                .isEqualTo(consumers.get(0).client());

        client.clientConnections().close(consumers.get(0).client().connectionId(), "stuck");
        await().atMost(PATIENCE)
                .until(() ->
                        !connection.isOpen() && queue.consumers().consumers().isEmpty());
        assertThat(bodies(work, View.READY)).containsExactly("0", "1");
    }

    @Test
    void aDeadLetterReturnsToItsQueueAloneWithItsRouteAndHistory() throws Exception {
        declare(Map.of(), Map.of());
        publish(0, 4);
        reject(4);
        String sibling = channel.queueDeclare().getQueue();
        channel.queueBind(sibling, "amq.topic", work + ".*");
        var shown = QueueServiceGrpc.newBlockingStub(broker(1).channel())
                .browseQueue(BrowseQueueRequest.newBuilder()
                        .setQueue(dead)
                        .setView(MessageView.VIEW_READY)
                        .setWithContent(true)
                        .build())
                .getMessages(0);
        assertThat(shown.getAmqp().getRoutingKey()).isEqualTo(dead);
        assertThat(shown.getAmqp().getPropertiesList())
                .anyMatch(field -> field.getText().equals("id-0"));
        assertThat(shown.getDeaths(0).getRoutingKeysList()).containsExactly(work + ".eu");

        long held = channel.basicGet(dead, false).getEnvelope().getDeliveryTag();
        QueueInspector letters = client.queues().inspect(dead);
        assertThat(letters.plan(Action.RETURN, Selection.ALL).groups())
                .containsExactly(new Group(work, "rejected", 3, ""));
        assertThat(letters.resolve(Action.RETURN, new Selection(List.of(), "expired", null))
                        .messages())
                .isZero();
        assertThat(letters.resolve(Action.RETURN, new Selection(List.of(OffsetRange.of(0, 2)), null, work))
                        .messages())
                .isOne();
        assertThat(bodies(dead, View.READY)).containsExactly("1", "3");
        GetResponse back = channel.basicGet(work, false);
        assertThat(List.of(
                        back.getProps().getMessageId(),
                        back.getEnvelope().getExchange(),
                        back.getEnvelope().getRoutingKey()))
                .containsExactly("id-2", "amq.topic", work + ".eu");

        channel.basicReject(back.getEnvelope().getDeliveryTag(), false);
        channel.basicReject(held, true);
        await().atMost(PATIENCE).until(() -> channel.messageCount(dead) == 4);
        assertThat(letters.browse(View.READY, MessagePage.Position.START, 4).messages())
                .extracting(one -> one.deaths().get(0).count())
                .containsExactly(1L, 1L, 1L, 2L);
        assertThat(returnAll().messages()).isEqualTo(4);
        assertThat(bodies(work, View.READY)).containsExactly("0", "1", "3", "2");
        assertThat(channel.basicGet(dead, true)).isNull();
        assertThat(channel.messageCount(sibling)).isZero();
    }

    @Test
    void aHeldLetterStaysUnackedWhileOthersAreReturned() throws Exception {
        int letters = 8;
        declare(Map.of(), Map.of());
        publish(0, letters);
        reject(letters);
        channel.basicGet(dead, false);
        for (int offset = 1; offset < letters; offset++) {
            client.queues()
                    .inspect(dead)
                    .resolve(Action.RETURN, new Selection(List.of(OffsetRange.of(0, offset)), null, work));
            assertThat(bodies(dead, View.UNACKED)).containsExactly("0");
        }
    }

    @Test
    void discardsOnlySelectedReadyLettersAlsoWithoutTheirSource() throws Exception {
        declare(Map.of(), Map.of());
        publish(0, 4);
        reject(4);
        channel.basicGet(dead, false);
        channel.basicPublish("", dead, null, "plain".getBytes(UTF_8));
        await().atMost(PATIENCE).until(() -> channel.messageCount(dead) == 4);
        var queues = QueueServiceGrpc.newBlockingStub(broker(1).channel());
        var all = ResolveDeadMessagesRequest.newBuilder()
                .setQueue(dead)
                .setAction(DeadMessageAction.DEAD_DISCARD_LETTERS)
                .build();
        var one = all.toBuilder()
                .addRanges(PartitionRange.newBuilder().setFrom(2).setTo(3))
                .build();

        assertThat(queues.resolveDeadMessages(all.toBuilder().setDryRun(true).build())
                        .getMessages())
                .isEqualTo(3);
        assertThat(queues.resolveDeadMessages(one).getMessages()).isOne();
        assertThat(bodies(dead, View.READY)).containsExactly("1", "3", "plain");
        assertThat(bodies(work, View.READY)).isEmpty();

        channel.queueDelete(work);
        assertThat(queues.resolveDeadMessages(all).getSkipped()).isOne();
        assertThat(bodies(dead, View.READY)).containsExactly("plain");
        assertThat(bodies(dead, View.UNACKED)).containsExactly("0");
    }

    @Test
    void lettersStayIfTheirSourceIsFullOrGone() throws Exception {
        declare(Map.of("x-max-length", 2, "x-overflow", "reject-publish-dlx"), Map.of("x-max-length", 100));
        publish(0, 2);
        reject(2);
        channel.basicPublish(
                "",
                dead,
                new AMQP.BasicProperties.Builder()
                        .headers(Map.of("x-death", List.of(7)))
                        .build(),
                "plain".getBytes(UTF_8));
        publish(2, 3);
        assertThat(returnAll()).extracting(Outcome::messages, Outcome::skipped).containsExactly(1L, 2L);
        assertThat(bodies(work, View.READY)).containsExactly("2", "0");
        channel.queueDelete(work);
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(returnAll().groups())
                        .anyMatch(group -> group.problem().contains("does not exist")));
        assertThat(bodies(dead, View.READY)).containsExactly("1", "plain");
        assertThat(channel.messageCount(dead)).isEqualTo(2);
    }

    @Test
    void aReturnEndsAlthoughItsMessagesDieAgain() throws Exception {
        declare(Map.of("x-message-ttl", 0), Map.of());
        publish(0, 1_200);
        await().atMost(PATIENCE).until(() -> channel.messageCount(dead) == 1_200);
        assertThat(returnAll().messages()).isEqualTo(1_200);
        await().atMost(PATIENCE).until(() -> channel.messageCount(dead) == 1_200);
        assertThat(bodies(dead, View.READY, 1_100)).hasSize(1_200).doesNotHaveDuplicates();
    }

    private void createWithMessages(QueueSettings settings) {
        client.admin().createTopic(NewTopic.of(work, 6));
        client.queues().create(work, work, true, settings);
        try (Producer producer = client.newProducer()) {
            for (int i = 0; i < 6; i++) {
                producer.send(ProducerRecord.of(work, ("" + i).getBytes(UTF_8)).toPartition(i))
                        .join();
            }
            producer.send(ProducerRecord.of(work, "later".getBytes(UTF_8)).deliveredAfter(Duration.ofHours(1)))
                    .join();
        }
    }

    private void failUntil(Callable<Boolean> condition) {
        QueueWorker worker = client.work(work).concurrency(8).handle(message -> {
            throw new PoisonException(message.partition() < 4 ? "full" : "full again");
        });
        try (worker) {
            await().atMost(PATIENCE).until(condition);
            assertThat(client.queues().inspect(work).consumers().consumers())
                    .singleElement()
                    .satisfies(one -> {
                        assertThat(one.client().protocol()).isEqualTo("grpc");
                        assertThat(one.client().prefetch()).isEqualTo(8);
                        assertThat(client.clientConnections()
                                        .describe(one.client().connectionId())
                                        .broker())
                                .isEqualTo(broker(0).id());
                    });
        }
    }

    @Test
    void deadMessagesOfAllPartitionsAreResolvedByReasonOrOffset() {
        createWithMessages(QueueSettings.DEFAULT);
        assertThat(bodies(work, View.DELAYED)).containsExactly("later");
        failUntil(() -> bodies(work, View.DEAD).size() == 6);
        assertThat(statistics().dead()).isEqualTo(6);
        QueueInspector queue = client.queues().inspect(work);
        List<Group> groups = queue.plan(Action.DISCARD, Selection.ALL).groups();
        assertThat(groups).extracting(Group::messages).containsExactly(4L, 2L);
        queue.resolve(
                Action.DISCARD,
                new Selection(List.of(OffsetRange.of(1, 0), OffsetRange.of(5, 0), OffsetRange.of(2, 9)), null, null));
        queue.resolve(Action.REDRIVE, new Selection(List.of(), groups.get(0).reason(), null));
        assertThat(bodies(work, View.DEAD)).containsExactly("4");
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(bodies(work, View.READY)).containsExactly("0", "2", "3"));
        assertThat(bodies(work, View.DELAYED)).containsExactly("later");
    }

    @Test
    void lettersOfADeadLetterTopicReturnToTheirPartitions() {
        client.queues().createWithTopic(dead, dead, QueueSettings.DEFAULT);
        createWithMessages(QueueSettings.DEFAULT.withDeadLetterTopic(dead));
        failUntil(() -> bodies(dead, View.READY).size() == 6);
        assertThat(returnAll().messages()).isEqualTo(6);
        assertThat(bodies(work, View.READY)).containsExactly("0", "1", "2", "3", "4", "5");
        assertThat(bodies(dead, View.READY)).isEmpty();
    }

    @Test
    void oneBrokerSearchesAllPartitionsAndSumsTheLag() {
        createWithMessages(QueueSettings.DEFAULT);
        List<SubscribedRecord> found = new ArrayList<>();
        broker(0)
                .fetch()
                .search(SearchRequest.newBuilder().setTopic(work).build())
                .forEachRemaining(response -> found.addAll(response.getRecordsList()));
        assertThat(found).hasSize(7);
        client.groups()
                .claim(
                        work,
                        IntStream.range(0, 6)
                                .mapToObj(number -> new TopicPartition(work, number))
                                .toList(),
                        StartAt.start());
        await().atMost(PATIENCE)
                .untilAsserted(() -> assertThat(client.groups().lags().lags())
                        .extracting(Groups.Lag::topic, Groups.Lag::records)
                        .contains(tuple(work, 7L)));
    }
}
