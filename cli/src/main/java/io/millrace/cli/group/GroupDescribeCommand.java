package io.millrace.cli.group;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.command.Words;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Table;
import io.millrace.cli.transaction.TransactionNotes;
import io.millrace.client.GroupDescription;
import io.millrace.client.GroupSummary;
import io.millrace.client.MillraceClient;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

@Command(
        name = "describe",
        header = "Show a group's members, partitions and lag.",
        footer = {"", "Examples:", "  millrace group describe billing", "  millrace group describe billing -o json"})
final class GroupDescribeCommand extends ListingCommand {
    @Parameters(paramLabel = "GROUP", description = "Group name.")
    private String name = "";

    @Override
    protected ExitCode run(MillraceClient client) {
        GroupDescription group = client.groups().describe(name);
        if (isForScripts()) {
            printValue(group);
            return ExitCode.OK;
        }
        print("group  " + group.group().name());
        print("state  " + Words.of(group.group().state()));
        if (isShare(group.group())) {
            print("protocol  share");
        }
        print("");
        if (!group.members().isEmpty()) {
            print(members(group.members()));
            print("");
        }
        print(partitions(group));
        long behind = group.partitions().stream()
                .mapToLong(one -> Math.max(0, one.lagRecords()))
                .sum();
        print("");
        long unknown = group.partitions().stream()
                .filter(one -> !one.problem().isEmpty())
                .count();
        print("lag " + Figures.count(behind, "record")
                + (unknown == 0 ? "" : ", unknown on " + Figures.count(unknown, "partition")));
        TransactionNotes.blocking(
                        client,
                        () -> group.partitions().stream()
                                .map(one -> one.topicPartition().topic())
                                .collect(Collectors.toSet()))
                .forEach(this::printError);
        return ExitCode.OK;
    }

    static boolean isShare(GroupSummary group) {
        return group.protocol().equals("share");
    }

    private static Table members(List<GroupDescription.Member> members) {
        Table table = new Table("MEMBER", "CLIENT", "HOST", ">PARTITIONS", "LAST SEEN");
        for (GroupDescription.Member member : members) {
            String heard = member.lastHeard().isNegative() ? "-" : Figures.duration(member.lastHeard()) + " ago";
            table.row(
                    shortened(member.id()),
                    named(member),
                    member.host().isEmpty() ? "-" : member.host(),
                    member.partitions(),
                    member.connected() ? heard : heard + ", away");
        }
        return table;
    }

    private static String named(GroupDescription.Member member) {
        String name = member.instance().isEmpty() ? member.clientId() : member.instance();
        return name.isEmpty() ? "-" : name;
    }

    /** Returns the first 8 characters of an id, which are enough to distinguish the members of a group. */
    private static String shortened(String id) {
        return id.length() > 8 ? id.substring(0, 8) : id;
    }

    private static Table partitions(GroupDescription group) {
        Map<String, String> names = new HashMap<>();
        group.members().forEach(member -> names.put(member.id(), shortened(member.id())));
        Table table =
                new Table("PARTITION", "MEMBER", ">EPOCH", ">POSITION", ">END", ">LAG", ">BYTES", "WAITING", "NOTE");
        boolean isShare = isShare(group.group());
        for (GroupDescription.Partition one : group.partitions()) {
            boolean isKnown = one.problem().isEmpty();
            boolean hasPosition = isKnown && (isShare || one.changedAt() != null);
            table.row(
                    one.topicPartition(),
                    names.getOrDefault(one.owner(), "-"),
                    one.ownerEpoch(),
                    hasPosition ? Figures.count(one.position()) : "-",
                    isKnown ? Figures.count(one.logEnd()) : "-",
                    isKnown ? Figures.count(one.lagRecords()) : "-",
                    isKnown && !isShare ? Figures.bytes(one.lagBytes()) : "-",
                    one.lagRecords() > 0 && !isShare ? Figures.duration(Duration.ofMillis(one.lagMillis())) : "-",
                    !isKnown
                            ? one.problem()
                            : !isShare && (one.position() < one.logStart() || one.position() > one.logEnd())
                                    ? "out of range"
                                    : !hasPosition ? "no commit yet" : one.paused() ? "paused" : "");
        }
        return table;
    }
}
