package io.millrace.cli.source;

import io.millrace.cli.command.Terminal;
import io.millrace.cli.output.Legible;
import io.millrace.client.Consumer;
import io.millrace.client.ConsumerRecord;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * Reports why a source that retries for ever returns no records. It does so once, and again only after it has
 * returned records without a problem. For one thread.
 */
public final class WatchedSource implements RecordSource {
    /** A problem is reported if two checks in a row find one, so that an election is not. */
    private static final long CHECK_NANOS = Duration.ofSeconds(3).toNanos();

    private final RecordSource source;
    private final Supplier<Optional<String>> trouble;
    private final Terminal terminal;
    private long checkedNanos;
    private boolean hadTrouble;
    private boolean isReported;
    private boolean hasRead;

    /** @param trouble returns why a partition cannot be read now */
    WatchedSource(RecordSource source, Supplier<Optional<String>> trouble, Terminal terminal) {
        this.source = source;
        this.trouble = trouble;
        this.terminal = terminal;
        this.checkedNanos = terminal.nanos().getAsLong();
    }

    public static WatchedSource of(RecordSource source, Consumer consumer, Terminal terminal) {
        return new WatchedSource(
                source,
                () -> consumer.assignment().stream()
                        .sorted()
                        .flatMap(partition -> consumer.trouble(partition).stream())
                        .findFirst()
                        .map(Throwable::getMessage),
                terminal);
    }

    @Override
    public List<ConsumerRecord> poll(Duration timeout) {
        List<ConsumerRecord> records = source.poll(timeout);
        hasRead |= !records.isEmpty();
        long now = terminal.nanos().getAsLong();
        if (now - checkedNanos >= CHECK_NANOS) {
            checkedNanos = now;
            check();
        }
        return records;
    }

    private void check() {
        Optional<String> found = trouble.get();
        if (found.isPresent() && hadTrouble && !isReported) {
            terminal.err().println("millrace: waiting: " + Legible.text(found.get()));
            terminal.err().flush();
            isReported = true;
            hasRead = false;
        } else if (found.isEmpty() && !hadTrouble && hasRead) {
            isReported = false;
        }
        hadTrouble = found.isPresent();
    }

    @Override
    public boolean isAtEnd() {
        return source.isAtEnd();
    }

    @Override
    public void finish() {
        source.finish();
    }
}
