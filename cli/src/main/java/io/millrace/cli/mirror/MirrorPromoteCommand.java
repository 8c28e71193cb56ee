package io.millrace.cli.mirror;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.Quantities;
import io.millrace.client.IndeterminateException;
import io.millrace.client.MillraceClient;
import io.millrace.client.Mirrors;
import io.millrace.client.RetriableException;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "promote",
        header = "Make mirrored topics writable, without losing a record.",
        description = {
            "First stop the topics' producers and consumers at the source. At a Millrace source, also run 'millrace topic"
                    + " alter TOPIC --read-only'. A Kafka source must get no new record for 10 seconds.",
            "A topic is promoted only if it has all records and group offsets of the source. This cannot be undone."
        },
        footer = {
            "",
            "Examples:",
            "  millrace mirror promote old orders payments",
            "  millrace mirror promote old --all --wait 5m",
            "",
            "Exits with 4 if a topic is not ready. That topic is unchanged, and the others are promoted."
        })
final class MirrorPromoteCommand extends PromotionCommand {
    private static final long RETRY_MILLIS = 1_000;

    @Option(
            names = "--wait",
            paramLabel = "DURATION",
            converter = Quantities.Span.class,
            description = "Retry for this long, such as 5m, until all topics are promoted. Default: one attempt.")
    private Duration patience = Duration.ZERO;

    @Override
    protected ExitCode run(MillraceClient client) throws InterruptedException {
        Mirrors mirrors = client.admin().mirrors();
        long start = terminal.nanos().getAsLong();
        List<String> shown = List.of();
        while (true) {
            List<String> reasons;
            try {
                Mirrors.Promotion result = isForAll ? mirrors.promoteAll(link) : mirrors.promote(link, topics);
                if (result.isComplete() || isOver(start)) {
                    return report(result, "remove the causes, and run the command again");
                }
                reasons = MirrorReport.blockers(result);
            } catch (RetriableException | IndeterminateException e) {
                if (isOver(start)) {
                    throw e;
                }
                reasons = List.of(String.valueOf(e.getMessage()));
            }
            reasons.stream().filter(Predicate.not(shown::contains)).forEach(line -> printError("waiting: " + line));
            shown = reasons;
            var unused = new CountDownLatch(1).await(RETRY_MILLIS, TimeUnit.MILLISECONDS);
        }
    }

    private boolean isOver(long startNanos) {
        return Duration.ofNanos(terminal.nanos().getAsLong() - startNanos).compareTo(patience) >= 0;
    }
}
