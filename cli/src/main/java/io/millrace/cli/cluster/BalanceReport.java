package io.millrace.cli.cluster;

import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.admin.BalanceDescription;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Collectors;

/** The state of balancing as text for people. */
public record BalanceReport(BalanceDescription balance) {
    public static final String REMEDY =
            "If no application uses transform or atomic writes on them, run: millrace topic alter --all --balance on";

    /** Returns nothing if the cluster is too old, the user lacks the permission, or the broker does not respond. */
    public static Optional<BalanceReport> query(MillraceClient client) {
        try {
            return Optional.of(new BalanceReport(client.admin().balancing().describe()));
        } catch (MillraceException e) {
            return Optional.empty();
        }
    }

    /** Returns why a topic with this value of {@code balance} is excluded. */
    public static String reason(String balance) {
        return switch (balance) {
            case "upgraded" -> "created before the upgrade to formats 3, so colocation is unknown";
            case "atomic-write" -> "an atomic write covered partitions that are not colocated";
            case "off" -> "set by an operator";
            default -> balance;
        };
    }

    /** Returns a line for each reason for which topics are excluded. */
    public List<String> exclusions() {
        return balance.excluded().stream()
                .map(one -> Figures.count(one.count(), "topic") + " excluded from balancing (" + reason(one.balance())
                        + ")" + names(one))
                .toList();
    }

    private static String names(BalanceDescription.Excluded excluded) {
        return excluded.names().isEmpty()
                ? ""
                : ": " + String.join(", ", excluded.names())
                        + (excluded.count() > excluded.names().size() ? ", ..." : "");
    }

    /** Returns whether {@link #REMEDY} applies. */
    public boolean hasUpgradedTopics() {
        return balance.excluded().stream().anyMatch(one -> one.balance().equals("upgraded"));
    }

    void printExclusions(Consumer<String> lines) {
        exclusions().forEach(lines);
        if (hasUpgradedTopics()) {
            lines.accept(REMEDY);
        }
    }

    void print(Consumer<String> lines, Consumer<Table> tables) {
        tables.accept(shards());
        if (!balance.reassignments().isEmpty()) {
            lines.accept("");
            tables.accept(reassignments());
        }
        lines.accept("");
        lines.accept("balancer " + (!balance.enabled() ? "off" : balance.working() ? "on, working" : "on, idle"));
        balance.waits().forEach(wait -> lines.accept("  " + wait));
        printExclusions(line -> lines.accept("  " + line));
    }

    private Table shards() {
        Table table = new Table("BALANCE", "STATE", ">LOAD", ">WRITES", ">BYTES", ">PARTITIONS", ">SLOTS");
        for (BalanceDescription.Shard shard : balance.shards()) {
            boolean isKnown = shard.load() >= 0;
            table.row(
                    "shard " + shard.id(),
                    shard.state(),
                    isKnown ? Math.round(100 * shard.load()) + "%" : "-",
                    isKnown ? Figures.bytes(Math.round(shard.bytesPerSecond())) + "/s" : "-",
                    isKnown ? Figures.bytes(shard.bytes()) : "-",
                    Figures.count(shard.partitions()),
                    shard.slots());
        }
        return table;
    }

    private Table reassignments() {
        Table table = new Table("REASSIGNING", "REASON", ">PARTITIONS", ">SLOTS", ">LEFT", "STEP");
        for (BalanceDescription.Reassignment one : balance.reassignments()) {
            table.row(
                    route(one),
                    one.reason(),
                    one.partitions(),
                    one.slots(),
                    Figures.bytes(one.remainingBytes()),
                    step(one));
        }
        return table;
    }

    /** Returns what the balancer is doing, in one line. */
    String progress() {
        return balance.reassignments().isEmpty()
                ? String.join(" ", balance.waits())
                : balance.reassignments().stream()
                        .map(one -> route(one) + " (" + remainder(one) + "): " + step(one))
                        .collect(Collectors.joining("; "));
    }

    private static String remainder(BalanceDescription.Reassignment one) {
        return one.partitions() == 0
                ? Figures.count(one.slots(), "slot")
                : Figures.bytes(one.remainingBytes()) + " left";
    }

    private static String route(BalanceDescription.Reassignment one) {
        return "shard " + one.source() + " -> " + one.target();
    }

    private static String step(BalanceDescription.Reassignment one) {
        return one.step() + (one.waitsFor().isEmpty() ? "" : ": " + one.waitsFor());
    }
}
