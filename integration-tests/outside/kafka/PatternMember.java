import java.time.Duration;
import java.util.Map;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.SubscriptionPattern;
import org.apache.kafka.common.serialization.StringDeserializer;

/**
 * Prints the partitions that a broker assigns for a pattern. Kafka's tools match patterns in the client.
 *
 * <p>Arguments: BOOTSTRAP PATTERN
 */
public final class PatternMember {
    public static void main(String[] arguments) {
        Map<String, Object> config =
                Map.of("bootstrap.servers", arguments[0], "group.id", "pattern", "group.protocol", "consumer");
        try (var consumer = new KafkaConsumer<>(config, new StringDeserializer(), new StringDeserializer())) {
            consumer.subscribe(new SubscriptionPattern(arguments[1]));
            while (consumer.assignment().isEmpty()) {
                consumer.poll(Duration.ofMillis(100));
            }
            consumer.assignment().forEach(System.out::println);
        }
    }
}
