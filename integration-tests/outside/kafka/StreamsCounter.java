import java.nio.file.Files;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.common.serialization.Serdes;
import org.apache.kafka.streams.KafkaStreams;
import org.apache.kafka.streams.StreamsBuilder;
import org.apache.kafka.streams.StreamsConfig;
import org.apache.kafka.streams.errors.StreamsUncaughtExceptionHandler.StreamThreadExceptionResponse;
import org.apache.kafka.streams.kstream.Consumed;
import org.apache.kafka.streams.kstream.Materialized;
import org.apache.kafka.streams.kstream.Produced;
import org.apache.kafka.streams.state.Stores;

/**
 * Computes each value of the topic input from its key and the number of records with that key, so the topic output is a
 * copy only if the counts are exact. Every start restores them from the changelog. Arguments: BOOTSTRAP KEYS
 */
public final class StreamsCounter {
    public static void main(String[] args) throws Exception {
        int keys = Integer.parseInt(args[1]);
        StreamsBuilder builder = new StreamsBuilder();
        builder.stream("input", Consumed.with(Serdes.String(), Serdes.String()))
                .groupByKey()
                .count(Materialized.<String, Long>as(Stores.inMemoryKeyValueStore("counts"))
                        .withCachingDisabled())
                .toStream()
                .mapValues((key, count) -> Long.toString(Long.parseLong(key) + keys * (count - 1)))
                .to(
                        "output",
                        Produced.with(
                                Serdes.String(),
                                Serdes.String(),
                                (topic, key, value, partitions) ->
                                        Optional.of(Set.of(Integer.parseInt(key) % partitions))));
        KafkaStreams streams = new KafkaStreams(
                builder.build(),
                new StreamsConfig(Map.of(
                        "bootstrap.servers", args[0],
                        "application.id", "counter",
                        "processing.guarantee", "exactly_once_v2",
                        "session.timeout.ms", "10000",
                        "topic.max.compaction.lag.ms", "1000",
                        "state.dir", Files.createTempDirectory("counter").toString())));
        streams.setUncaughtExceptionHandler(failure -> {
            failure.printStackTrace();
            Runtime.getRuntime().halt(1);
            return StreamThreadExceptionResponse.SHUTDOWN_CLIENT;
        });
        streams.start();
    }
}
