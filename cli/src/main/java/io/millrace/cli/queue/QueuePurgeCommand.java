package io.millrace.cli.queue;

import io.millrace.cli.command.ZoneOption;
import io.millrace.cli.output.Figures;
import io.millrace.client.QueueInspector;
import io.millrace.client.Queues;
import io.millrace.client.StartAt;
import java.util.OptionalInt;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "purge",
        header = "Discard a queue's waiting or dead messages.",
        description = "The records remain in the topic, and workers can finish the messages that they are"
                + " processing. 'millrace queue rewind' can restore purged waiting messages, but not"
                + " purged dead messages.",
        footer = {
            "",
            "Examples:",
            "  millrace queue purge emails --dry-run",
            "  millrace queue purge emails --before time:2026-01-31 --zone UTC --yes",
            "  millrace queue purge emails --dead --reason 'no such address' --yes"
        })
final class QueuePurgeCommand extends QueueChange {
    @Option(
            names = "--before",
            paramLabel = "POSITION",
            description = "Purge only messages before this position: end, offset:N or time:T. Default:"
                    + " ${DEFAULT-VALUE}.")
    private String before = "end";

    @Option(
            names = "--partition",
            paramLabel = "N",
            description =
                    "Purge only the waiting messages of this partition. An offset requires it if there are several.")
    private @Nullable Integer partition;

    @Mixin
    private ZoneOption zone = new ZoneOption();

    @Option(names = "--dead", description = "Purge dead and expired messages instead of waiting messages.")
    private boolean dead;

    @Option(
            names = "--reason",
            paramLabel = "TEXT",
            description = "With --dead, purge only messages whose failure reason contains this text.")
    private String reason = "";

    @Mixin
    private DeadMessageOptions selected = new DeadMessageOptions();

    @Option(names = "--dry-run", description = "Show the number of affected messages without changing anything.")
    private boolean dryRun;

    @Option(
            names = {"-y", "--yes"},
            description = "Confirm the purge.")
    private boolean yes;

    private StartAt place = StartAt.end();

    @Override
    protected void check() {
        try {
            place = zone.placeOfDeletion(before);
        } catch (IllegalArgumentException e) {
            throw usage("--before: " + e.getMessage());
        }
        rejectIf(!dead && !reason.isEmpty(), "--reason requires --dead");
        rejectIf(selected.isSet() && !dead, "--exact-reason and --range require --dead");
        rejectIf(selected.isSet() && !reason.isEmpty(), "--exact-reason and --range cannot be combined with --reason");
        rejectIf(dead && !before.equals("end"), "--before cannot be used with --dead");
        rejectIf(dead && partition != null, "--partition cannot be used with --dead; use --range");
        rejectIf(dryRun == yes, "specify either --yes to purge the messages or --dry-run to count them");
    }

    @Override
    protected String change(Queues queues) {
        return ": " + Figures.count(purge(queues), dead ? "dead message" : "message")
                + (dryRun ? " would be purged" : " purged");
    }

    private long purge(Queues queues) {
        if (selected.isSet()) {
            return selected.resolve(queues.inspect(name), QueueInspector.Action.DISCARD, dryRun);
        }
        if (dead) {
            return dryRun ? queues.planPurgeDead(name, reason) : queues.purgeDead(name, reason);
        }
        return queues.purge(name, partition == null ? OptionalInt.empty() : OptionalInt.of(partition), place, dryRun);
    }
}
