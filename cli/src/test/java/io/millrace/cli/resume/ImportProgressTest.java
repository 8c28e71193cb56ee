package io.millrace.cli.resume;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.cli.resume.ImportProgress.Start;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.ProducerRecord;
import io.millrace.client.RecordMetadata;
import io.millrace.testing.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A model of imports that stop at any point. */
class ImportProgressTest {
    private static final int PARTITIONS = 3;
    private static final byte[] FOREIGN = {0};

    @TempDir
    Path folder;

    /** Partitions, and the records that are in flight to each of them. */
    private static final class Topic implements Target {
        final List<List<ConsumerRecord>> logs = Stream.<List<ConsumerRecord>>generate(ArrayList::new)
                .limit(PARTITIONS)
                .toList();
        final List<Deque<ProducerRecord>> inFlight = Stream.<Deque<ProducerRecord>>generate(ArrayDeque::new)
                .limit(PARTITIONS)
                .toList();

        RecordMetadata append(int partition, ProducerRecord record) {
            List<ConsumerRecord> log = logs.get(partition);
            long time = Objects.requireNonNullElse(record.timestampMillis(), 99L);
            log.add(new ConsumerRecord("t", partition, log.size(), time, record.key(), record.value(), List.of(), 0));
            return new RecordMetadata("t", partition, log.size() - 1, time, false);
        }

        /** Stores and acknowledges up to this many records of the partition. */
        void deliver(int partition, int records, ImportProgress progress) {
            for (int i = 0; i < records && !inFlight.get(partition).isEmpty(); i++) {
                progress.completed(append(partition, inFlight.get(partition).remove()), null);
            }
        }

        void flush(ImportProgress progress) {
            for (int partition = 0; partition < PARTITIONS; partition++) {
                deliver(partition, Integer.MAX_VALUE, progress);
            }
        }

        @Override
        public Map<Integer, Span> bounds() {
            Map<Integer, Span> bounds = new HashMap<>();
            logs.forEach(log -> bounds.put(bounds.size(), new Span(0, log.size())));
            return bounds;
        }

        @Override
        public boolean isSkipped(int partition, long offset) {
            return false;
        }

        @Override
        public Unconfirmed readFrom(Map<Integer, Long> offsets) {
            Unconfirmed.Builder found = new Unconfirmed.Builder(true);
            offsets.forEach((partition, offset) ->
                    found.add(logs.get(partition).stream().skip(offset).toList()));
            return found.build();
        }
    }

    @Seeds(20)
    void eachRecordIsStoredOnceAndInOrderWhereverTheRunsStop(long seed) throws IOException {
        Random random = new Random(seed);
        boolean hasTimes = random.nextBoolean();
        boolean hasOtherProducer = random.nextInt(3) == 0;
        // Many records are equal, and the topic has all of them already from a complete import.
        List<List<ProducerRecord>> sources = Stream.generate(() -> Stream.generate(() -> new ProducerRecord(
                                "t",
                                null,
                                hasTimes ? (Long) random.nextLong(2) : null,
                                null,
                                new byte[] {(byte) random.nextInt(1, 4)},
                                List.of()))
                        .limit(40)
                        .toList())
                .limit(PARTITIONS)
                .toList();
        Topic expected = new Topic();
        Topic topic = new Topic();
        for (int source = 0; source < PARTITIONS; source++) {
            for (ProducerRecord record : sources.get(source)) {
                var _ = topic.append(source, keyed(record, source));
                var _ = expected.append(source, keyed(record, source));
            }
            for (ProducerRecord record : sources.get(source)) {
                var _ = expected.append(source, keyed(record, source));
            }
        }

        int stops = 0;
        while (!run(sources, topic, random, stops++ < 12 ? random.nextInt(40 * PARTITIONS) : Integer.MAX_VALUE)) {
            if (hasOtherProducer) {
                var _ = topic.append(random.nextInt(PARTITIONS), ProducerRecord.of("t", FOREIGN));
            }
        }

        assertThat(content(topic)).isEqualTo(content(expected));
        assertThat(folder).isDirectoryNotContaining(file -> !file.endsWith("lock"));
    }

    private static ProducerRecord keyed(ProducerRecord record, int source) {
        return new ProducerRecord(
                "t", null, record.timestampMillis(), new byte[] {(byte) source}, record.value(), List.of());
    }

    private static List<String> content(Topic topic) {
        return topic.logs.stream()
                .flatMap(List::stream)
                .filter(each -> each.key() != null)
                .map(each ->
                        each.partition() + " " + each.timestampMillis() + " " + Objects.requireNonNull(each.value())[0])
                .toList();
    }

    /** Interleaves the sources anew, and stops or crashes after some records. Returns whether the import is complete. */
    private boolean run(List<List<ProducerRecord>> sources, Topic topic, Random random, int stopsAfter)
            throws IOException {
        try (ImportBookmark bookmark = bookmark()) {
            ImportProgress progress = new ImportProgress(bookmark, topic, Start.CONTINUE);
            int[] next = new int[PARTITIONS];
            for (int read = 0; read < Math.min(stopsAfter, 40 * PARTITIONS); ) {
                int source = random.nextInt(PARTITIONS);
                if (next[source] < sources.get(source).size()) {
                    ProducerRecord record = keyed(sources.get(source).get(next[source]++), source);
                    var _ = progress.add(
                            source, record, () -> topic.inFlight.get(source).add(record));
                    read++;
                }
                topic.deliver(random.nextInt(PARTITIONS), random.nextInt(2), progress);
                if (random.nextInt(60) == 0) {
                    topic.flush(progress);
                    progress.checkpoint();
                }
            }
            if (stopsAfter == Integer.MAX_VALUE) {
                topic.flush(progress);
                progress.finish();
                return true;
            }
            if (random.nextInt(3) == 0) {
                topic.flush(progress);
                var _ = progress.stop();
            }
            topic.inFlight.forEach(Deque::clear);
            return false;
        }
    }

    private ImportBookmark bookmark() throws IOException {
        return ImportBookmark.of("id", List.of(Path.of("input")), folder);
    }

    @Test
    void aRunningImportIsNotTakenForAStoppedOne() throws IOException {
        ProducerRecord record = ProducerRecord.of("t", "a".getBytes(UTF_8));
        Topic topic = new Topic();
        try (ImportBookmark first = bookmark();
                ImportBookmark second = bookmark()) {
            for (ImportBookmark each : List.of(first, second)) {
                ImportProgress progress = new ImportProgress(each, topic, Start.CONTINUE);
                assertThat(progress.add(0, record, () -> progress.completed(topic.append(0, record), null)))
                        .isTrue();
            }
        }
    }

    @Test
    void noticesTheLossOfARecordThatARunHasFoundInTheTopic() throws IOException {
        ProducerRecord record = ProducerRecord.of("t", "a".getBytes(UTF_8));
        Topic topic = new Topic();
        try (ImportBookmark bookmark = bookmark()) {
            ImportProgress crashed = new ImportProgress(bookmark, topic, Start.CONTINUE);
            assertThat(crashed.add(0, record, () -> topic.append(1, record))).isTrue();
            ImportProgress stopped = new ImportProgress(bookmark, topic, Start.CONTINUE);
            assertThat(stopped.add(0, record, () -> {})).isFalse();
            var _ = stopped.stop();

            topic.logs.get(1).clear();

            assertThatThrownBy(() -> new ImportProgress(bookmark, topic, Start.CONTINUE))
                    .hasMessageContaining("were lost since");
        }
    }

    @Test
    void refusesTheBookmarkOfAnotherTopicOrCommand() throws IOException {
        Path file = folder.resolve("bookmark");
        for (String text : List.of("", "CgQIABAB\n", "millrace-import 1 other\n", "millrace-import 1 id\nstored 0\n")) {
            Files.writeString(file, text);
            assertThatThrownBy(() -> ImportBookmark.named("id", file).read())
                    .hasMessageStartingWith("cannot use the bookmark file");
        }
    }
}
