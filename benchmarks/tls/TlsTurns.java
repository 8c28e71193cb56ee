import io.millrace.cli.bench.Measured;
import io.millrace.cli.bench.Meter;
import io.millrace.cli.bench.ProducerLoad;
import io.millrace.cli.bench.ReaderLoad;
import io.millrace.client.ClientConfig;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.NewTopic;
import io.millrace.client.TlsConfig;
import io.millrace.client.TopicPartition;
import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;

/**
 * The client of tls.py: the loads of {@code millrace bench} in one JVM, which therefore is compiled when it is measured.
 * Arguments: the bootstrap address, and the file of the authority if the cluster has TLS. Each line of the input is a turn:
 * {@code produce|replay SECONDS MB/S}, where 0 MB/s is full speed. Each line of the output is its result, as JSON.
 */
public final class TlsTurns {
    private static final String TOPIC = "bench";
    private static final int PARTITIONS = 6;
    private static final int RECORD_BYTES = 1024;

    /** A turn connects and fills its buffers before it is measured. */
    private static final long SETTLE_MILLIS = 500;

    private final ClientConfig config;
    private final Meter meter = new Meter(InstantSource.system(), System::nanoTime);

    private TlsTurns(ClientConfig config) {
        this.config = config;
    }

    public static void main(String[] arguments) throws Exception {
        TlsTurns turns = new TlsTurns(ClientConfig.builder()
                .bootstrap(arguments[0])
                .tls(arguments.length > 1 ? TlsConfig.of(Path.of(arguments[1])) : null)
                .build());
        try (MillraceClient client = turns.connect()) {
            client.admin().createTopic(NewTopic.of(TOPIC, PARTITIONS));
        }
        BufferedReader lines = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = lines.readLine(); line != null; line = lines.readLine()) {
            String[] words = line.split(" ");
            long millis = (long) (Double.parseDouble(words[1]) * 1000);
            Measured result =
                    words[0].equals("replay") ? turns.replay(millis) : turns.produce(millis, Double.parseDouble(words[2]));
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
    }

    private MillraceClient connect() {
        return Millrace.connect(config);
    }

    private Measured produce(long millis, double megabytesPerSecond) throws InterruptedException {
        CountDownLatch ended = new CountDownLatch(1);
        var shape = new ProducerLoad.Shape(TOPIC, 1, RECORD_BYTES, megabytesPerSecond * 1e6 / RECORD_BYTES);
        try (ProducerLoad load = new ProducerLoad(shape, this::connect, meter, System::nanoTime, ended::countDown)) {
            meter.begin();
            load.start();
            Measured result = measure(millis, ended);
            throwIf(load.failure());
            return result;
        }
    }

    private Measured replay(long millis) throws InterruptedException {
        CountDownLatch ended = new CountDownLatch(1);
        List<TopicPartition> partitions = IntStream.range(0, PARTITIONS)
                .mapToObj(partition -> new TopicPartition(TOPIC, partition))
                .toList();
        try (ReaderLoad load = new ReaderLoad(
                partitions, ReaderLoad.From.START, 1, this::connect, meter, System::nanoTime, ended::countDown)) {
            meter.begin();
            load.start();
            Measured result = measure(millis, ended);
            throwIf(load.failure());
            return result;
        }
    }

    private Measured measure(long millis, CountDownLatch ended) throws InterruptedException {
        while (meter.records() == 0 && !ended.await(10, TimeUnit.MILLISECONDS)) {}
        ended.await(SETTLE_MILLIS, TimeUnit.MILLISECONDS);
        meter.begin();
        ended.await(millis, TimeUnit.MILLISECONDS);
        return meter.end();
    }

    private static void throwIf(MillraceException failure) {
        if (failure != null) {
            throw failure;
        }
    }
}
