package io.millrace.cli.backup;

import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.command.ZoneOption;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Table;
import io.millrace.client.admin.Restore;
import java.time.Instant;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** A command that selects a restore point, and prints its content. */
abstract class RestorePointCommand extends ListingCommand {
    private static final int TOPICS_SHOWN = 20;

    @Option(
            names = "--from",
            paramLabel = "REPOSITORY",
            description = "Repository of the restore point. Required if several have restore points.")
    private String repository = "";

    @Option(
            names = "--at",
            paramLabel = "TIME",
            description = "Use the newest restore point at or before this time, such as 2026-03-01T09:30Z or -1h."
                    + " Default: the newest.")
    private @Nullable String at;

    @Mixin
    private ZoneOption zone = new ZoneOption();

    String repository() {
        return repository;
    }

    /** Returns the value of {@code --at}, or throws a usage error. */
    @Nullable
    Instant time() {
        try {
            return at == null ? null : zone.time(at);
        } catch (IllegalArgumentException e) {
            throw usage(String.valueOf(e.getMessage()));
        }
    }

    void print(Restore.Plan plan) {
        if (isForScripts()) {
            return;
        }
        print("restore point " + plan.restorePoint().number() + " of "
                + plan.restorePoint().time() + " in repository " + plan.repository());
        Table topics = new Table("TOPIC", ">PARTITIONS", ">QUEUES", ">RECORDS", ">SIZE");
        plan.topics().stream()
                .limit(TOPICS_SHOWN)
                .forEach(one -> topics.row(
                        one.name(),
                        Figures.count(one.partitions()),
                        Figures.count(one.queues()),
                        Figures.count(one.records()),
                        Figures.bytes(one.bytes())));
        print(topics);
        printRest(plan.topicCount() - TOPICS_SHOWN, "topic");
        print(Figures.count(plan.topicCount(), "topic") + ", " + Figures.count(plan.partitions(), "partition") + ", "
                + Figures.count(plan.records(), "record") + " (" + Figures.bytes(plan.bytes()) + "), "
                + Figures.count(plan.groups(), "group") + ", " + Figures.count(plan.users(), "user"));
        plan.warnings().forEach(warning -> print("warning: " + warning));
        plan.damage()
                .forEach(one -> print("damaged: topic " + one.topic() + ", partition " + one.partition() + ", offsets "
                        + one.firstOffset() + " to " + one.lastOffset() + ": " + one.cause()));
        printRest(plan.damagedRanges() - plan.damage().size(), "damaged range");
    }

    private void printRest(long count, String noun) {
        if (count > 0) {
            print("and " + Figures.count(count, "more " + noun));
        }
    }
}
