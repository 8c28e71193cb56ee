package io.millrace.cli.resume;

import com.google.common.base.Splitter;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * What is known about the records of an import. Immutable.
 *
 * @param stored the first records of the input, which are all stored. An export has an entry for each of its partitions,
 *     because their records are interleaved differently each time that it is made
 * @param spans for each partition of the topic that has some of these records, the offsets that enclose them
 * @param unconfirmedFrom for each partition of the topic, the offset from which it may have later records of the input.
 *     Empty if no later record is stored
 */
record Checkpoint(
        String topicId, Map<Integer, Prefix> stored, Map<Integer, Span> spans, Map<Integer, Long> unconfirmedFrom) {
    private static final String TITLE = "millrace-import 1 ";

    /** The number of records, and one hash of all of them. */
    record Prefix(long records, long hash) {
        static final Prefix NONE = new Prefix(0, 0);

        Prefix with(long fingerprint) {
            return new Prefix(records + 1, Fingerprints.with(hash, fingerprint));
        }
    }

    Checkpoint {
        stored = Map.copyOf(stored);
        spans = Map.copyOf(spans);
        unconfirmedFrom = Map.copyOf(unconfirmedFrom);
    }

    Checkpoint withUnconfirmedFrom(Map<Integer, Long> offsets) {
        return new Checkpoint(topicId, stored, spans, offsets);
    }

    boolean isEmpty() {
        return stored.isEmpty() && unconfirmedFrom.isEmpty();
    }

    String text() {
        StringBuilder text = new StringBuilder(TITLE).append(topicId).append('\n');
        new TreeMap<>(stored)
                .forEach((source, prefix) ->
                        text.append("stored " + source + " " + prefix.records() + " " + prefix.hash() + "\n"));
        new TreeMap<>(spans)
                .forEach((partition, span) ->
                        text.append("offsets " + partition + " " + span.from() + " " + span.to() + "\n"));
        new TreeMap<>(unconfirmedFrom)
                .forEach((partition, offset) -> text.append("unconfirmed " + partition + " " + offset + "\n"));
        return text.toString();
    }

    /** @throws IllegalArgumentException unless {@link #text} has returned this text */
    static Checkpoint parse(String text) {
        List<String> lines = text.lines().toList();
        if (!text.startsWith(TITLE)) {
            throw new IllegalArgumentException("it is not the bookmark of an import");
        }
        Map<Integer, Prefix> stored = new TreeMap<>();
        Map<Integer, Span> spans = new TreeMap<>();
        Map<Integer, Long> unconfirmed = new TreeMap<>();
        for (String line : lines.subList(1, lines.size())) {
            List<String> words = Splitter.on(' ').splitToList(line);
            if (line.matches("stored -?\\d+ \\d+ -?\\d+")) {
                stored.put(
                        Integer.valueOf(words.get(1)),
                        new Prefix(Long.parseLong(words.get(2)), Long.parseLong(words.get(3))));
            } else if (line.matches("offsets \\d+ \\d+ \\d+")) {
                spans.put(
                        Integer.valueOf(words.get(1)),
                        new Span(Long.parseLong(words.get(2)), Long.parseLong(words.get(3))));
            } else if (line.matches("unconfirmed \\d+ \\d+")) {
                unconfirmed.put(Integer.valueOf(words.get(1)), Long.valueOf(words.get(2)));
            } else {
                throw new IllegalArgumentException("it is corrupt");
            }
        }
        return new Checkpoint(lines.get(0).substring(TITLE.length()), stored, spans, unconfirmed);
    }
}
