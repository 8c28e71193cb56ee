package io.millrace.cli.resume;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.output.Figures;
import io.millrace.cli.resume.Checkpoint.Prefix;
import io.millrace.client.MillraceException;
import io.millrace.client.ProducerRecord;
import io.millrace.client.RecordMetadata;
import io.millrace.error.Effect;
import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * Decides which records of an input an earlier run has stored, and keeps the bookmark for a later run. For one thread,
 * except {@link #completed}.
 *
 * <p>A checkpoint counts the first records of the input, which are all stored. A later run skips as many, and compares
 * their hash. It also checks that the topic still has their offsets. Before a further record is sent, the checkpoint
 * gets the log ends of the topic. If the run then ends without all acknowledgements, the next one reads the topic from
 * there, and skips the records that it finds.
 */
public final class ImportProgress {
    /** A checkpoint waits for all acknowledgements, so it is rare. These limits bound what a later run must read. */
    private static final int CHECKPOINT_RECORDS = 500_000;

    private static final long CHECKPOINT_BYTES = 256 << 20;

    /** What to do with the bookmark of a stopped import. */
    public enum Start {
        CONTINUE,
        /** Continues, but sends the unconfirmed records again instead of looking for them. */
        RESEND,
        RESTART
    }

    private final ImportBookmark bookmark;
    private final Map<Integer, Prefix> earlier;
    private final Unconfirmed unconfirmed;
    private final Map<Integer, Prefix> added = new HashMap<>();
    private final Map<Integer, Long> ends = new ConcurrentHashMap<>();

    /** The offsets that enclose the records of this run and of earlier ones, by partition. */
    private final Map<Integer, Span> spans = new ConcurrentHashMap<>();

    private final String warning;
    private Checkpoint last;
    private long recordsSinceCheckpoint;
    private long bytesSinceCheckpoint;

    /** Whether a record after those that the last checkpoint counts may be stored. */
    private volatile boolean mayHaveStored;

    private volatile boolean hasFailed;

    public ImportProgress(ImportBookmark bookmark, Target target, Start start) throws IOException {
        Checkpoint saved = start == Start.RESTART ? bookmark.none() : bookmark.read();
        Map<Integer, Span> bounds = target.bounds();
        Remains remains = Remains.of(saved.spans(), bounds, target);
        // The user may have trimmed the topic to begin again, or its readers may have processed the records. A named
        // bookmark is made to outlast them.
        if (start == Start.CONTINUE && (remains.areLost() || (remains.areTrimmed() && bookmark.isImplicit()))) {
            throw new CliException(
                    ExitCode.REFUSED,
                    "cannot continue the earlier import: " + remains.problem()
                            + ".\n  Use --restart to import all records, including any that remain, or --resend to import"
                            + " only the rest.");
        }
        boolean reads = start == Start.CONTINUE && !saved.unconfirmedFrom().isEmpty();
        this.bookmark = bookmark;
        this.warning =
                remains.problem().isEmpty() ? "" : "continuing the earlier import, although " + remains.problem();
        this.earlier = saved.stored();
        this.unconfirmed = reads ? target.readFrom(saved.unconfirmedFrom()) : Unconfirmed.none();
        this.mayHaveStored = !unconfirmed.isEmpty();
        this.last = new Checkpoint(
                saved.topicId(), earlier, remains.spans(), mayHaveStored ? saved.unconfirmedFrom() : Map.of());
        spans.putAll(remains.spans());
        // The partitions may have grown during the read.
        (reads ? target.bounds() : bounds).forEach((partition, now) -> {
            ends.put(partition, now.to());
            long from = saved.unconfirmedFrom().getOrDefault(partition, 0L);
            if (mayHaveStored && from < now.to()) {
                spans.merge(partition, new Span(from, now.to()), Span::and);
            }
        });
    }

    /** Returns a clause about skipped records that the topic no longer has, or else an empty text. */
    public String warning() {
        return warning;
    }

    /**
     * Adds the next record of the input.
     *
     * @param source see {@link io.millrace.cli.input.RecordParser#source}
     * @param send sends the record, and reports its result to {@link #completed} unless it throws
     * @return false if the record was not sent, because an earlier run has stored it
     * @throws ChangedInputException if the input differs from that of the earlier run
     */
    public boolean add(int source, ProducerRecord record, Runnable send) {
        long content = Fingerprints.of(record.key(), record.value(), record.headers());
        Prefix now = added.getOrDefault(source, Prefix.NONE)
                .with(Fingerprints.with(content, Objects.requireNonNullElse(record.timestampMillis(), -1L)));
        Prefix stored = earlier.getOrDefault(source, Prefix.NONE);
        if (now.records() == stored.records() && !now.equals(stored)) {
            throw differs();
        }
        boolean isNew = now.records() > stored.records() && !unconfirmed.take(content, record.timestampMillis());
        if (isNew) {
            if (last.unconfirmedFrom().isEmpty()) {
                write(last.withUnconfirmedFrom(ends));
            }
            send.run();
            recordsSinceCheckpoint++;
            bytesSinceCheckpoint += record.value() == null ? 0 : record.value().length;
        }
        added.put(source, now);
        return isNew;
    }

    /** Receives the result of a send, on any thread. */
    public void completed(@Nullable RecordMetadata metadata, @Nullable MillraceException error) {
        if (metadata != null) {
            ends.merge(metadata.partition(), metadata.offset() + 1, Math::max);
            spans.merge(metadata.partition(), new Span(metadata.offset(), metadata.offset() + 1), Span::and);
        } else {
            hasFailed = true;
        }
        if (!mayHaveStored && (error == null || error.effect() != Effect.NOT_WRITTEN)) {
            mayHaveStored = true;
        }
    }

    /** While unconfirmed records remain, only the earlier checkpoint says where they are. */
    public boolean needsCheckpoint() {
        return (recordsSinceCheckpoint >= CHECKPOINT_RECORDS || bytesSinceCheckpoint >= CHECKPOINT_BYTES)
                && unconfirmed.isEmpty();
    }

    /** To be called when all sends have completed. */
    public void checkpoint() {
        if (!hasFailed && unconfirmed.isEmpty()) {
            write(new Checkpoint(last.topicId(), stored(), spans, ends));
            mayHaveStored = false;
            recordsSinceCheckpoint = 0;
            bytesSinceCheckpoint = 0;
        }
    }

    private void write(Checkpoint checkpoint) {
        bookmark.write(checkpoint);
        last = checkpoint;
    }

    private Map<Integer, Prefix> stored() {
        Map<Integer, Prefix> stored = new HashMap<>(earlier);
        added.forEach(
                (source, now) -> stored.merge(source, now, (one, two) -> one.records() > two.records() ? one : two));
        return stored;
    }

    /**
     * Ends an import whose records are all stored.
     *
     * @throws ChangedInputException if the input has fewer records than the earlier run has stored
     */
    public void finish() throws IOException {
        if (!stored().equals(added)) {
            throw differs();
        }
        bookmark.finish(new Checkpoint(last.topicId(), added, spans, Map.of()));
    }

    /**
     * Ends an import early, when all sends have completed. Returns a sentence that says how to continue, which is empty
     * if no record is stored.
     */
    public String stop() throws IOException {
        if (!hasFailed && unconfirmed.isEmpty()) {
            last = new Checkpoint(last.topicId(), stored(), spans, Map.of());
        } else if (!mayHaveStored) {
            last = last.withUnconfirmedFrom(Map.of());
        }
        if (last.isEmpty()) {
            bookmark.finish(last);
            return "";
        }
        return bookmark.stop(last);
    }

    private ChangedInputException differs() {
        long records = earlier.values().stream().mapToLong(Prefix::records).sum();
        return new ChangedInputException("cannot continue the earlier import: the input no longer begins with the "
                + Figures.count(records, "record") + " that it has stored.\n  Restore the input and the options, or use"
                + " --restart to import all records, including any that are stored already.");
    }
}
