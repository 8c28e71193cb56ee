package io.millrace.cli.record;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.Consumer;
import io.millrace.client.MillraceClient;
import io.millrace.client.OffsetRange;
import io.millrace.client.Replay;
import io.millrace.client.SearchProgress;
import io.millrace.client.StartAt;
import io.millrace.client.TopicPartition;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.AtomicLong;

/** The start {@code offset:-N}: the last N committed records of each partition. Offsets have gaps, so the broker counts them. */
record LastRecords(long count) implements ReplayPosition {
    static final String PREFIX = "offset:-";

    private static final Duration MAX_TIME = Duration.ofMinutes(10);

    /** @throws IllegalArgumentException with a sentence that names the expected form */
    static LastRecords parse(String text) {
        String digits = text.substring(PREFIX.length());
        if (!digits.matches("0*[1-9]\\d{0,17}")) {
            throw new IllegalArgumentException(
                    "the number of last records must be a positive integer, as in offset:-5");
        }
        return new LastRecords(Long.parseLong(digits));
    }

    @Override
    public Replay asStartOf(Replay replay) {
        return replay.from(StartAt.start());
    }

    @Override
    public Replay asEndOf(Replay replay) {
        throw new IllegalStateException("the last records are no end");
    }

    /** Moves a replay that has not polled yet. A partition with fewer records stays at its start. */
    void seek(MillraceClient client, Consumer consumer) {
        Map<Integer, Long> ends = consumer.progress().end().offsets();
        for (TopicPartition partition : consumer.assignment()) {
            long end = ends.getOrDefault(partition.partition(), 0L);
            if (end <= count) {
                continue;
            }
            AtomicLong found = new AtomicLong();
            AtomicLong first = new AtomicLong();
            SearchProgress search = client.search(partition.topic())
                    .ranges(List.of(new OffsetRange(partition.partition(), 0, end)))
                    .newestFirst()
                    .limit(count)
                    .maxBytes(Long.MAX_VALUE)
                    .maxTime(MAX_TIME)
                    .run(record -> {
                        found.incrementAndGet();
                        first.set(record.offset());
                    });
            if (found.get() == count) {
                consumer.seek(partition, first.get());
            } else if (search.state() != SearchProgress.State.COMPLETE) {
                throw new CliException(
                        ExitCode.UNAVAILABLE,
                        "the last " + count + " records of " + partition + " were not found within "
                                + MAX_TIME.toMinutes() + " minutes; ask for fewer, or use --from time:T");
            }
        }
    }
}
