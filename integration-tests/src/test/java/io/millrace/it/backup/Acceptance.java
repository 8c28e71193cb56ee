package io.millrace.it.backup;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.client.Backups;
import io.millrace.client.Consumer;
import io.millrace.client.MillraceClient;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.Restore;
import io.millrace.client.TopicPartition;
import io.millrace.objects.fixture.S3Server;
import io.millrace.objects.store.DirectoryStore;
import io.millrace.objects.store.ObjectStore;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import java.util.stream.Stream;
import java.util.zip.CRC32C;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;

/**
 * The sizes, the object store and the test data of the long backup tests, which {@code show/backup.sh} runs.
 * {@code -Dmillrace.backup=PERCENT} enables them, and scales their sizes. {@code -Dmillrace.s3=true} starts an
 * {@link S3Server} in place of a directory; broker processes then need its keys in the environment. Times and rates
 * depend on the machine, so the tests only print them.
 */
record Acceptance(Path root, @Nullable S3Server server) implements AutoCloseable {
    static final String PROPERTY = "millrace.backup";
    static final ConditionFactory EVENTUALLY = await().atMost(Duration.ofSeconds(Math.max(60, scaled(1_200))))
            .pollInSameThread()
            .pollInterval(Duration.ofMillis(50));
    static final int VALUE_BYTES = 10_000;
    private static final String PREFIX = "acceptance";

    /** The number of records and the sum of their checksums, which does not depend on their order. */
    record Content(long records, long checksum) {
        static final Content NONE = new Content(0, 0);

        Content plus(byte @Nullable [] value) {
            CRC32C crc = new CRC32C();
            crc.update(Objects.requireNonNull(value));
            return new Content(records + 1, checksum + crc.getValue());
        }

        long bytes() {
            return records * VALUE_BYTES;
        }
    }

    /** Returns an empty store. */
    static Acceptance in(Path directory) throws IOException {
        Path root = Files.createDirectories(directory.resolve("store"));
        return new Acceptance(root, Boolean.getBoolean("millrace.s3") ? S3Server.start(root) : null);
    }

    /** Returns the store's settings and further ones. */
    String[] settings(String... more) {
        List<String> own = server == null ? List.of("object-store.url=" + root) : server.settings(PREFIX);
        return Stream.concat(own.stream(), Stream.of(more)).toArray(String[]::new);
    }

    ObjectStore open() {
        return server == null ? new DirectoryStore(root) : server.open(PREFIX);
    }

    @Override
    public void close() {
        if (server != null) {
            server.close();
        }
    }

    /** As {@link #settings}, for a broker's command line. */
    String[] options(String... more) {
        return Stream.of(settings(more))
                .flatMap(setting -> Stream.of("--set", setting))
                .toArray(String[]::new);
    }

    static int scaled(int full) {
        return (int) Math.max(1, (long) full * Integer.getInteger(PROPERTY, 100) / 100);
    }

    static void print(String format, Object... values) {
        System.out.println("backup: " + String.format(Locale.ROOT, format, values));
    }

    static double secondsSince(long startNanos) {
        return (System.nanoTime() - startNanos) / 1e9;
    }

    static Backups awaitBackups(MillraceClient client) {
        Backups backups = client.admin().backups();
        EVENTUALLY.ignoreExceptions().until(() -> backups.status().state() == Backups.State.ACTIVE);
        return backups;
    }

    static void restore(Backups backups, Restore restore) {
        Restore.Progress end = backups.restore(restore, plan -> {}, progress -> {});
        assertThat(end.state()).as(end.error()).isEqualTo(Restore.State.DONE);
    }

    /** Writes records that do not compress, to the partitions in turn. */
    static Content fill(MillraceClient client, String topic, int partitions, long records, int valueBytes) {
        SplittableRandom random = new SplittableRandom(topic.hashCode());
        AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
        Content content = Content.NONE;
        try (Producer producer = client.newProducer()) {
            for (long i = 0; i < records; i++) {
                byte[] value = new byte[valueBytes];
                random.nextBytes(value);
                content = content.plus(value);
                producer.send(
                        ProducerRecord.of(topic, value).toPartition((int) (i % partitions)),
                        (written, error) -> failure.compareAndSet(null, error));
            }
            producer.flush();
        }
        assertThat(failure.get()).isNull();
        return content;
    }

    static Content read(MillraceClient client, String topic) {
        return read(client, topic, Double.POSITIVE_INFINITY);
    }

    static Content read(MillraceClient client, String topic, double megabytesPerSecond) {
        long start = System.nanoTime();
        AtomicReference<Content> content = new AtomicReference<>(Content.NONE);
        try (Consumer consumer = client.newConsumer()) {
            consumer.assign(topic);
            Map<TopicPartition, Long> ends = new HashMap<>(consumer.endOffsets(consumer.assignment()));
            EVENTUALLY.pollInterval(Duration.ofNanos(1)).until(() -> {
                double due = Objects.requireNonNull(content.get()).bytes() / 1e6 / megabytesPerSecond;
                LockSupport.parkNanos((long) ((due - secondsSince(start)) * 1e9));
                consumer.poll(Duration.ofMillis(100))
                        .forEach(one -> content.updateAndGet(sum -> sum.plus(one.value())));
                ends.entrySet().removeIf(end -> consumer.position(end.getKey()) >= end.getValue());
                return ends.isEmpty();
            });
        }
        return Objects.requireNonNull(content.get());
    }
}
