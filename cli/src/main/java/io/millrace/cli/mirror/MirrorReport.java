package io.millrace.cli.mirror;

import io.millrace.cli.command.Words;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Legible;
import io.millrace.cli.output.Table;
import io.millrace.client.admin.Link;
import io.millrace.client.admin.LinkDescription;
import io.millrace.client.admin.MirrorComparison;
import io.millrace.client.admin.MirrorTopic;
import io.millrace.client.admin.Mirrors;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.OptionalLong;
import org.jspecify.annotations.Nullable;

/** Formats links and their topics for people. Pure. Texts that come from a source are made {@link Legible}. */
final class MirrorReport {
    private MirrorReport() {}

    static Table links(List<Link> links) {
        Table table = new Table("LINK", "STATE", "SOURCE", "NAMESPACE", "TOPICS", "GROUPS", "PREFIX");
        links.forEach(link -> table.row(
                link.name(),
                state(link),
                link.source(),
                link.namespace(),
                patterns(link.topics()),
                patterns(link.groups()),
                Words.orDash(link.prefix())));
        return table;
    }

    static List<String> heading(LinkDescription description) {
        Link link = description.link();
        List<String> lines = new ArrayList<>();
        lines.add("link       " + link.name() + " (" + state(link) + ")");
        lines.add("source     " + link.source() + ", cluster " + Legible.text(link.sourceClusterId()));
        lines.add("copies     " + selection(link));
        lines.add("into       namespace " + link.namespace()
                + (link.prefix().isEmpty() ? "" : ", with the prefix " + link.prefix()));
        if (!description.problem().isEmpty()) {
            lines.add("problem    " + Legible.text(description.problem()));
        }
        return lines;
    }

    static String selection(Link link) {
        return Legible.text("topics " + patterns(link.topics())
                + (link.groups().isEmpty() ? " and no groups" : " and groups " + patterns(link.groups())));
    }

    /** Lists the topics that a new link matches. */
    static Table plan(List<MirrorTopic> topics) {
        Table table = new Table("TOPIC", "SOURCE TOPIC", ">PARTITIONS", "PROBLEM");
        topics.forEach(one -> table.row(one.name(), one.sourceName(), one.partitionCount(), one.problem()));
        return table;
    }

    static Table topics(List<MirrorTopic> topics) {
        Table table = new Table("TOPIC", "STATE", ">LAG", ">BEHIND", ">GROUPS", "PROBLEM");
        topics.forEach(one -> table.row(
                one.name(),
                one.state(),
                count(one.lag()),
                one.behindMillis().isPresent()
                        ? Figures.duration(Duration.ofMillis(one.behindMillis().getAsLong()))
                        : "-",
                one.groups(),
                one.problem()));
        return table;
    }

    static Table sides(List<MirrorComparison> comparisons) {
        Table table = new Table("KIND", "TOPIC", "GROUP", ">SOURCE", ">HERE", "STATE", "DETAIL");
        comparisons.forEach(one -> table.row(
                one.kind(),
                one.topic(),
                one.kind() != MirrorComparison.Kind.TOPIC && one.group().isEmpty() ? "''" : Words.orDash(one.group()),
                count(one.sourceOffset()),
                count(one.targetOffset()),
                one.state(),
                one.detail()));
        return table;
    }

    static List<String> skippedSettings(MirrorTopic topic) {
        return topic.skippedSettings().isEmpty()
                ? List.of()
                : List.of(Legible.text(topic.name() + ": settings that are not copied: "
                        + String.join(", ", topic.skippedSettings())));
    }

    static Table partitions(MirrorTopic topic) {
        Table table = new Table(">PARTITION", ">END", ">SOURCE END", "SOURCE SEEN", "PROBLEM");
        topic.partitions()
                .forEach(one -> table.row(
                        one.partition(),
                        count(one.logEnd()),
                        count(one.sourceEnd()),
                        time(one.sourceSeen()),
                        one.problem()));
        return table;
    }

    /** Returns a line for each promoted partition, with the source's offsets that it lacks. */
    static List<String> promotion(MirrorTopic topic) {
        return writable(topic, false);
    }

    /** As {@link #promotion}. If a mirror was caught up, the time of the source's last response is the only measure of the loss. */
    static List<String> failover(MirrorTopic topic) {
        return writable(topic, true);
    }

    private static List<String> writable(MirrorTopic topic, boolean isFailover) {
        List<String> lines = new ArrayList<>();
        for (MirrorTopic.Partition one : topic.partitions()) {
            String name = topic.name() + "/" + one.partition();
            if (one.promotionOffset().isPresent()) {
                long from = one.promotionOffset().getAsLong();
                lines.add(name + (isFailover ? " is writable after a gap from " : " is writable from ") + from + "."
                        + missing(from, one, isFailover));
            } else if (topic.state() == MirrorTopic.State.PROMOTED
                    && one.logEnd().isEmpty()) {
                lines.add(name + " is promoted, but its leader did not report from which offset.");
            }
        }
        return lines;
    }

    /** The source may have got more records after it was last seen, so the range is a lower bound. */
    private static String missing(long from, MirrorTopic.Partition partition, boolean isFailover) {
        if (partition.sourceEnd().isEmpty()) {
            return " The source's end is unknown.";
        }
        long end = partition.sourceEnd().getAsLong();
        String seen = " (source seen " + time(partition.sourceSeen()) + ").";
        if (end > from) {
            return " At least " + from + "-" + (end - 1) + " are missing" + seen;
        }
        return isFailover ? " It was caught up" + seen : "";
    }

    static List<String> blockers(Mirrors.Promotion promotion) {
        return promotion.blockers().stream()
                .map(one -> Legible.text(one.topic() + ": " + one.reason()))
                .toList();
    }

    static List<String> warnings(List<String> warnings) {
        return warnings.stream().map(one -> Legible.text("warning: " + one)).toList();
    }

    static List<String> comparison(String topic, Mirrors.Comparison result) {
        List<String> lines = new ArrayList<>();
        result.differences()
                .forEach(one -> lines.add(topic + "/" + one.partition() + " differs at offsets " + one.firstOffset()
                        + "-" + one.lastOffset() + ": " + Legible.text(one.reason())));
        lines.add(topic + ": compared " + Figures.count(result.records(), "record") + ", "
                + (lines.isEmpty() ? "no differences" : Figures.count(lines.size(), "difference")));
        return lines;
    }

    private static String state(Link link) {
        return link.paused() ? "paused" : "active";
    }

    private static String patterns(List<String> patterns) {
        return Words.orDash(String.join(",", patterns));
    }

    private static String count(OptionalLong value) {
        return value.isPresent() ? Figures.count(value.getAsLong()) : "-";
    }

    private static String time(@Nullable Instant time) {
        return time == null ? "-" : time.truncatedTo(ChronoUnit.SECONDS).toString();
    }
}
