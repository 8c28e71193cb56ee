import io.millrace.cli.bench.Measured;
import io.millrace.cli.bench.Meter;
import io.millrace.client.ClientConfig;
import io.millrace.client.Consumer;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.TlsConfig;
import io.millrace.client.TopicPartition;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.IntStream;

/**
 * The client of tls.py. It keeps its connections and its compiled code from turn to turn, as a service does.
 *
 * <p>Arguments: the bootstrap address, and the file of the authority if the cluster has TLS. Each line of the input is a
 * turn: {@code produce|replay SECONDS MB/S}, where 0 MB/s is full speed. Each line of the output is its result, as JSON.
 */
public final class TlsTurns {
    private static final String TOPIC = "bench";
    private static final List<TopicPartition> PARTITIONS =
            IntStream.range(0, 6).mapToObj(n -> new TopicPartition(TOPIC, n)).toList();

    /** A turn fills its buffers before it is measured. */
    private static final long SETTLE_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    private final Meter meter = new Meter(InstantSource.system(), System::nanoTime);
    private final byte[] value = new byte[1024];
    private final Producer producer;
    private final Consumer consumer;
    private long dueNanos;
    private long stored;
    private long unread;

    private TlsTurns(MillraceClient client) {
        new Random(1).nextBytes(value);
        client.admin().createTopic(NewTopic.of(TOPIC, PARTITIONS.size()));
        producer = client.newProducer();
        consumer = client.newConsumer();
    }

    public static void main(String[] arguments) throws Exception {
        ClientConfig config = ClientConfig.builder()
                .bootstrap(arguments[0])
                .tls(arguments.length > 1 ? TlsConfig.of(Path.of(arguments[1])) : null)
                .build();
        try (MillraceClient client = Millrace.connect(config)) {
            TlsTurns turns = new TlsTurns(client);
            BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                String[] words = line.split(" ");
                long nanos = (long) (Double.parseDouble(words[1]) * 1e9);
                print(words[0].equals("replay") ? turns.replay(nanos) : turns.produce(nanos, Integer.parseInt(words[2])));
            }
        }
    }

    private static void print(Measured result) {
        System.out.printf(
                Locale.ROOT,
                "{\"from\": %d, \"to\": %d, \"bytes\": %d, \"clientCpuSeconds\": %f, \"megabytesPerSecond\": %f, \"median\": %f}%n",
                result.from(),
                result.to(),
                result.bytes(),
                result.clientCpuSeconds(),
                result.megabytesPerSecond(),
                result.latency() == null ? 0 : result.latency().p50());
    }

    private Measured produce(long nanos, int megabytesPerSecond) {
        long distanceNanos = megabytesPerSecond == 0 ? 0 : 1000L * value.length / megabytesPerSecond;
        dueNanos = System.nanoTime();
        Measured result = measure(nanos, () -> send(distanceNanos));
        producer.flush();
        return result;
    }

    /** The latency counts from the time at which the record is due, also if the sender is late. */
    private void send(long distanceNanos) {
        long due = dueNanos += distanceNanos;
        if (distanceNanos > 0) {
            for (long left = due - System.nanoTime(); left > 0; left = due - System.nanoTime()) {
                LockSupport.parkNanos(left);
            }
        }
        stored++;
        producer.send(ProducerRecord.of(TOPIC, value), (metadata, error) -> {
            if (error != null) {
                error.printStackTrace();
                Runtime.getRuntime().halt(1);
            } else if (distanceNanos > 0) {
                meter.count(value.length, System.nanoTime() - due);
            } else {
                meter.count(value.length);
            }
        });
    }

    private Measured replay(long nanos) {
        consumer.assign(PARTITIONS);
        unread = 0;
        Measured result = measure(nanos, this::poll);
        consumer.assign(List.of());
        return result;
    }

    private void poll() {
        if (unread == 0) {
            consumer.seekToStart(PARTITIONS);
            unread = stored;
        }
        for (ConsumerRecord record : consumer.poll(Duration.ofMillis(100))) {
            meter.count(record.value().length);
            unread--;
        }
    }

    private Measured measure(long nanos, Runnable step) {
        repeat(SETTLE_NANOS, step);
        meter.begin();
        repeat(nanos, step);
        return meter.end();
    }

    private static void repeat(long nanos, Runnable step) {
        for (long begun = System.nanoTime(); System.nanoTime() - begun < nanos; ) {
            step.run();
        }
    }
}
