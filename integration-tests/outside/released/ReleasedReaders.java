import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.Metadata;
import io.grpc.stub.MetadataUtils;
import io.millrace.client.Consumer;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.QueueSettings;
import io.millrace.client.StartAt;
import io.millrace.client.TopicPartition;
import io.millrace.v1.FetchServiceGrpc;
import io.millrace.v1.StartPoint;
import io.millrace.v1.SubscribeRequest;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.function.BooleanSupplier;

/**
 * Prints the topic output with each kind of reader of a released client, and exits when all have reached the end.
 * Arguments: BROKER GROUP-AND-QUEUE
 */
public final class ReleasedReaders {
    private static final String TOPIC = "output";

    public static void main(String[] args) throws Exception {
        String name = args[1];
        try (MillraceClient client = Millrace.connect(args[0])) {
            Map<TopicPartition, Long> lastOffsets = consume(client);
            subscribe(args[0]);
            client.subscribe(TOPIC).group(name).from(StartAt.start()).handle(one -> print("group", one.value()));
            awaitEnd("group", () -> isGroupAtEnd(client, name, lastOffsets));
            client.queues().create(name, TOPIC, true, QueueSettings.DEFAULT);
            client.work(name).concurrency(64).handle(one -> print("worker", one.value()));
            awaitEnd(
                    "queue",
                    () -> client.queues().describe(name).partitions().stream()
                            .allMatch(one -> one.problem().isEmpty() && one.acked() > 0 && one.pending() == 0));
        }
    }

    private static void awaitEnd(String reader, BooleanSupplier isAtEnd) throws InterruptedException {
        long deadline = System.nanoTime() + Duration.ofMinutes(5).toNanos();
        while (!isAtEnd.getAsBoolean()) {
            if (System.nanoTime() - deadline > 0) {
                throw new AssertionError("The " + reader + " has not reached the end within 5 minutes.");
            }
            Thread.sleep(200);
        }
    }

    private static boolean isGroupAtEnd(MillraceClient client, String group, Map<TopicPartition, Long> lastOffsets) {
        if (client.groups().list().groups().stream().noneMatch(one -> one.name().equals(group))) {
            return false;
        }
        var positions = client.groups().describe(group).partitions();
        return positions.size() == lastOffsets.size()
                && positions.stream().allMatch(one -> one.position() > lastOffsets.get(one.topicPartition()));
    }

    /** Returns the offset of the last record of each partition. */
    private static Map<TopicPartition, Long> consume(MillraceClient client) {
        Map<TopicPartition, Long> lastOffsets = new HashMap<>();
        try (Consumer consumer = client.newConsumer()) {
            consumer.assign(TOPIC);
            consumer.seekToStart(consumer.assignment());
            var ends = consumer.endOffsets(consumer.assignment());
            while (ends.entrySet().stream().anyMatch(end -> consumer.position(end.getKey()) < end.getValue())) {
                consumer.poll(Duration.ofMillis(200)).forEach(one -> {
                    print("consumer", one.value());
                    lastOffsets.put(one.topicPartition(), one.offset());
                });
            }
        }
        return lastOffsets;
    }

    private static void subscribe(String broker) {
        var channel = Grpc.newChannelBuilder(broker, InsecureChannelCredentials.create())
                .build();
        Metadata forward = new Metadata();
        forward.put(Metadata.Key.of("millrace-forward", Metadata.ASCII_STRING_MARSHALLER), "true");
        FetchServiceGrpc.newBlockingStub(channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(forward))
                .subscribe(SubscribeRequest.newBuilder()
                        .setTopic(TOPIC)
                        .setFrom(StartPoint.newBuilder().setStart(true))
                        .setStopAtEnd(true)
                        .build())
                .forEachRemaining(response -> response.getRecordsList()
                        .forEach(one -> print("Subscribe", one.getValue().toByteArray())));
        channel.shutdownNow();
    }

    private static void print(String reader, byte[] value) {
        System.out.println(reader + " " + new String(value, StandardCharsets.UTF_8));
    }
}
