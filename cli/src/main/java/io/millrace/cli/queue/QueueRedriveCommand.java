package io.millrace.cli.queue;

import io.millrace.cli.output.Figures;
import io.millrace.client.QueueDescription;
import io.millrace.client.QueueInspector;
import io.millrace.client.Queues;
import java.util.OptionalLong;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "redrive",
        header = "Retry a queue's dead messages.",
        description =
                "The messages are redelivered from their original offsets in the topic. They are not republished.",
        footer = {
            "",
            "Examples:",
            "  millrace queue redrive emails --dry-run",
            "  millrace queue redrive emails --reason 'connection refused' --max 100",
            "  millrace queue redrive emails --range 0:17,3:42",
            "  millrace queue redrive emails --rate 50"
        })
final class QueueRedriveCommand extends QueueChange {
    @Option(
            names = "--reason",
            paramLabel = "TEXT",
            description = "Retry only messages whose failure reason contains this text.")
    private String reason = "";

    @Option(
            names = {"-n", "--max"},
            paramLabel = "N",
            description = "Maximum number of messages. Default: all.")
    private long max;

    @Option(
            names = "--rate",
            paramLabel = "N",
            description =
                    "Maximum number of messages per second, to avoid overloading the workers. Default: unlimited.")
    private long rate;

    @Option(
            names = "--keep-failures",
            description = "Keep the messages' failure counts. By default, they are reset to 0.")
    private boolean keepFailures;

    @Mixin
    private DeadMessageOptions selected = new DeadMessageOptions();

    @Option(names = "--dry-run", description = "Show the number of affected messages without changing anything.")
    private boolean dryRun;

    @Override
    protected void check() {
        rejectIf(max < 0 || rate < 0, "--max and --rate must be 1 or more");
        rejectIf(
                selected.isSet() && (!reason.isEmpty() || max > 0 || rate > 0 || keepFailures),
                "--exact-reason and --range cannot be combined with --reason, --max, --rate or --keep-failures");
    }

    @Override
    protected String change(Queues queues) throws InterruptedException {
        return ": " + Figures.count(redrive(queues), "dead message")
                + (dryRun ? " would be retried" : " will be retried");
    }

    private long redrive(Queues queues) throws InterruptedException {
        if (selected.isSet()) {
            return selected.resolve(queues.inspect(name), QueueInspector.Action.REDRIVE, dryRun);
        }
        Queues.Redrive which = new Queues.Redrive(reason, max, keepFailures);
        return dryRun ? queues.planRedrive(name, which) : rate > 0 ? slowly(queues) : queues.redrive(name, which);
    }

    /** Redrives each dead message at most once: a message that becomes dead again meanwhile stays dead. */
    private long slowly(Queues queues) throws InterruptedException {
        long done = 0;
        for (QueueDescription.Partition partition : queues.describe(name).partitions()) {
            OptionalLong next = OptionalLong.of(0);
            while (next.isPresent() && (max == 0 || done < max)) {
                long some = max == 0 ? rate : Math.min(rate, max - done);
                Queues.RedriveStep step = queues.redrive(
                        name, partition.partition(), next.getAsLong(), new Queues.Redrive(reason, some, keepFailures));
                done += step.messages();
                next = step.next();
                if (next.isPresent()) {
                    var _ = new CountDownLatch(1).await(1, TimeUnit.SECONDS);
                }
            }
        }
        return done;
    }
}
