package io.millrace.bench.compare;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * Creates a topic, and runs one workload on it for each line of standard input, so that the JVM stays warm between
 * rounds. Each answer is a line of {@code name=value} pairs. At the end of the input, it deletes the topic.
 *
 * <p>Arguments: the client ({@code native}, {@code kafka} or {@code kafka-batches}), its bootstrap address, and the topic.
 */
public final class LoadMain {
    private static final Map<String, Object> LARGE_BATCHES =
            Map.of("batch.size", 256 << 10, "buffer.memory", 64L << 20);

    private LoadMain() {}

    public static void main(String[] arguments) throws IOException {
        String topic = arguments[2];
        try (Client client = connect(arguments[0], arguments[1])) {
            client.createTopic(topic);
            Workloads workloads = new Workloads(client, topic, System::nanoTime);
            BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            for (String line = input.readLine(); line != null; line = input.readLine()) {
                String[] words = line.split(" ");
                long number = Long.parseLong(words[1]);
                Map<String, Double> figures = switch (words[0]) {
                    case "produce" -> workloads.produce(Duration.ofSeconds(number));
                    case "replay" -> workloads.replay(Duration.ofSeconds(number));
                    case "one-at-a-time" -> workloads.oneAtATime(Duration.ofSeconds(number));
                    case "end-to-end" -> workloads.endToEnd(Duration.ofSeconds(number));
                    case "leader" -> Map.of("broker", (double) client.leader(topic));
                    case "kill" ->
                        workloads.failover(
                                () -> ProcessHandle.of(number).orElseThrow().destroyForcibly());
                    default -> throw new IllegalArgumentException("Unknown workload: " + line);
                };
                System.out.println(
                        figures.entrySet().stream().map(Object::toString).collect(Collectors.joining(" ")));
            }
            client.deleteTopic(topic);
        }
    }

    private static Client connect(String kind, String bootstrap) {
        return switch (kind) {
            case "native" -> new NativeClient(bootstrap);
            case "kafka" -> new KafkaClient(bootstrap, Map.of());
            case "kafka-batches" -> new KafkaClient(bootstrap, LARGE_BATCHES);
            default -> throw new IllegalArgumentException("Unknown client: " + kind);
        };
    }
}
