package io.millrace.bench.compare;

import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.concurrent.atomic.AtomicLongArray;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.zip.GZIPInputStream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;

/** Creates and fills a topic for replays, with the same records in every system. Used once, by one thread. */
final class History {
    private static final Pattern KEY = Pattern.compile("\"(?:origin|net)\":\\s*\"([^\"]*)\"");

    private final KafkaClient client;
    private final Topic topic;
    private final int recordsPerFlush;
    private final AtomicLongArray acknowledged;
    private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
    private long sent;

    /** If {@code recordsPerFlush} is 0, the client decides when it sends. */
    History(KafkaClient client, Topic topic, int recordsPerFlush) {
        this.client = client;
        this.topic = topic;
        this.recordsPerFlush = recordsPerFlush;
        this.acknowledged = new AtomicLongArray(topic.partitions());
        client.createTopic(topic);
    }

    /** Writes {@code runLength} records of random bytes to each partition in turn. */
    Map<String, Double> writeRandom(int megabytes, int runLength, int recordBytes) {
        byte[] value = new byte[recordBytes];
        new SplittableRandom(1).nextBytes(value);
        while (sent < megabytes * 1_000_000L / recordBytes) {
            send(new ProducerRecord<>(topic.name(), (int) (sent / runLength % topic.partitions()), null, value));
        }
        return finish();
    }

    /** Writes each line of a gzipped file of events. The key is a flight's origin, or an earthquake's network. */
    Map<String, Double> writeEvents(Path file, int copies) {
        for (int copy = 0; copy < copies; copy++) {
            sendEvents(file);
        }
        return finish();
    }

    private void sendEvents(Path file) {
        try (var lines = new BufferedReader(
                new InputStreamReader(new GZIPInputStream(Files.newInputStream(file)), StandardCharsets.UTF_8))) {
            for (String line = lines.readLine(); line != null; line = lines.readLine()) {
                Matcher field = KEY.matcher(line);
                if (!field.find()) {
                    throw new IllegalArgumentException(
                            "Line " + (sent + 1) + " of " + file + " has no field origin or net");
                }
                byte[] key = field.group(1).getBytes(StandardCharsets.UTF_8);
                send(new ProducerRecord<>(topic.name(), key, line.getBytes(StandardCharsets.UTF_8)));
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private void send(ProducerRecord<byte[], byte[]> record) {
        client.sendRecord(record, (stored, error) -> {
            if (error == null) {
                acknowledged.incrementAndGet(stored.partition());
            } else {
                failure.set(error);
            }
        });
        sent++;
        if (recordsPerFlush > 0 && sent % recordsPerFlush == 0) {
            client.flush();
        }
    }

    /**
     * Returns the number of records in the topic, and in the partition that is closest to the mean size. Each partition
     * also has the empty record of its creation.
     */
    private Map<String, Double> finish() {
        client.flush();
        if (failure.get() != null) {
            throw new IllegalStateException("A record was not acknowledged", failure.get());
        }
        int typical = IntStream.range(0, topic.partitions())
                .boxed()
                .min(Comparator.comparingLong(number -> Math.abs(acknowledged.get(number) - sent / topic.partitions())))
                .orElseThrow();
        return Map.of(
                "count", (double) (sent + topic.partitions()),
                "typical", (double) typical,
                "typical_count", acknowledged.get(typical) + 1.0);
    }
}
