package io.millrace.cli.topic;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.KeyFormatOption;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.input.TextCheck;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Progress;
import io.millrace.cli.output.Table;
import io.millrace.client.ErasureReceipt;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.SearchProgress;
import io.millrace.client.TopicPartition;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Arrays;
import java.util.Base64;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** {@code topic erase}: removes records from the disks of all replicas. */
@Command(
        name = "erase",
        header = "Erase one record, or all records with a key, from every disk.",
        description = {
            "Removes the records from all replicas, waits until no broker has any of their data on"
                    + " disk, and prints a receipt. All other records keep their offsets.",
            "Records written while the command runs are not erased. Files that contain erased data"
                    + " are rewritten. This can be slow: in the worst case, all data in the topic's shards is"
                    + " rewritten."
        },
        footer = {
            "",
            "Examples:",
            "  millrace topic erase customers --key 4711",
            "  millrace topic erase accounts --key 4711 --key-format long --yes",
            "  millrace topic erase customers --partition 3 --offset 1048576 --yes",
            "",
            "If no key has these bytes, but one with a schema decodes to them, the command prints how to erase it.",
            "",
            "An offline broker erases the records when it comes back online. In that case, the"
                    + " receipt lists the broker and the exit code is 4. It is safe to run the command again.",
            "",
            "Backups contain the records until backup.retention has passed. The exit code is also 4 if a"
                    + " lock or another repository in the object store may keep them for longer.",
            "",
            "Mirrors of the topic in other clusters keep the records. The receipt names their links."
        })
final class TopicEraseCommand extends ListingCommand {
    @Parameters(paramLabel = "TOPIC", description = "Topic name.")
    private String name = "";

    @Option(
            names = {"-k", "--key"},
            paramLabel = "KEY",
            description = "Erase all records whose key has exactly these bytes.")
    private @Nullable String key;

    @Mixin
    private KeyFormatOption keyFormat = new KeyFormatOption();

    @Option(
            names = {"-p", "--partition"},
            paramLabel = "N",
            description = "Partition of the record to erase. Requires --offset.")
    private @Nullable Integer partition;

    @Option(
            names = "--offset",
            paramLabel = "OFFSET",
            description = "Offset of the record to erase. Requires --partition.")
    private @Nullable Long offset;

    @Option(
            names = {"-y", "--yes"},
            description = "Confirm the erasure. Without this option, the command only describes what it would erase.")
    private boolean yes;

    private byte @Nullable [] keyBytes;

    @Override
    protected void check() {
        rejectIf(
                (key == null) == (offset == null) || (offset == null) != (partition == null),
                "specify either --key, or --partition and --offset");
        keyBytes = keyFormat.bytes(key);
        rejectIf(
                !yes,
                "erased records cannot be recovered; use --yes to erase "
                        + (key == null
                                ? "record " + offset + " of partition " + partition
                                : "all records with key " + key)
                        + " in topic " + name);
    }

    @Override
    protected ExitCode run(MillraceClient client) {
        Progress progress = new Progress(terminal.err(), terminal.errIsTerminal(), terminal.nanos(), "records");
        Consumer<ErasureReceipt.Progress> listener = now -> progress.update(
                now.records(),
                (done(now.partitionsDone(), now.partitions()) + done(now.replicasDone(), now.replicas())) / 2);
        Integer number = partition;
        Long place = offset;

        ErasureReceipt receipt = number != null && place != null
                ? client.admin().eraseRecord(new TopicPartition(name, number), place, listener)
                : client.admin().eraseKey(name, Objects.requireNonNull(keyBytes), listener);
        progress.clear();
        if (isForScripts()) {
            printValue(receipt);
        } else {
            print(receipt);
        }
        if (key != null && keyFormat.isText() && receipt.records() == 0) {
            String why = TextCheck.isIntact(key)
                    ? withoutMatch(encodedKeys(client, Objects.requireNonNull(keyBytes)))
                    : "nothing was erased, because the key is not UTF-8 text. Pass it as UTF-8.";
            printError("millrace: " + why);
        }
        ErasureReceipt.Backups backups = receipt.backups();
        return receipt.isComplete() && (backups == null || backups.keptBy().isEmpty())
                ? ExitCode.OK
                : ExitCode.UNAVAILABLE;
    }

    /** A search also finds the keys that decode to the text. Their records must not seem to be erased. */
    private Set<String> encodedKeys(MillraceClient client, byte[] text) {
        Set<String> keys = new TreeSet<>();
        try {
            if (client.schemas().list().isEmpty()) {
                return keys;
            }
            SearchProgress end = client.search(name).key(text).run(record -> {
                if (record.key() != null && !Arrays.equals(record.key(), text)) {
                    keys.add(Base64.getEncoder().encodeToString(record.key()));
                }
            });
            if (keys.isEmpty() && end.state() != SearchProgress.State.COMPLETE) {
                printError("millrace: could not check all records for keys with a schema; use 'millrace search --key'");
            }
        } catch (MillraceException e) {
            printError("millrace: could not check for keys with a schema: " + e.getMessage());
        }
        return keys;
    }

    private String withoutMatch(Set<String> encodedKeys) {
        if (encodedKeys.isEmpty()) {
            return "no records match this key; they may already have been erased."
                    + " For an integer key, or one with a schema, use --key-format.";
        }
        return "records with this key remain, because it is stored with a schema. Erase them as follows, and repeat this command:"
                + encodedKeys.stream()
                        .map(one -> "\n  millrace topic erase " + name + " --key-format base64 --key " + one + " --yes")
                        .collect(Collectors.joining());
    }

    private static double done(int some, int all) {
        return all == 0 ? 0 : (double) some / all;
    }

    private void print(ErasureReceipt receipt) {
        Table partitions = new Table(">PARTITION", ">UP TO OFFSET", ">RECORDS", ">BYTES");
        receipt.partitions()
                .forEach(each -> partitions.row(
                        each.number(),
                        Figures.count(each.logEnd()),
                        Figures.count(each.records()),
                        Figures.bytes(each.bytes())));
        print(partitions);
        print("");
        Table replicas = new Table(">BROKER", ">SHARD", "ERASED AT");
        receipt.replicas()
                .forEach(each -> replicas.row(
                        each.broker(),
                        each.shard(),
                        each.cleanAt() == null ? "not yet: " + each.problem() : each.cleanAt()));
        print(replicas);
        print("");
        print("erased " + Figures.count(receipt.records(), "record") + " of topic " + name
                + (receipt.isComplete()
                        ? ": removed from the files of all replicas"
                        : "; NOT YET ERASED ON ALL REPLICAS"));
        ErasureReceipt.Backups backups = receipt.backups();
        if (backups != null) {
            Instant until = backups.until();
            if (until != null) {
                print("backups contain the records until about " + until.truncatedTo(ChronoUnit.SECONDS)
                        + "; an administrator can delete them now with 'millrace backup prune'");
            }
            Stream.concat(backups.keptBy().stream(), backups.keptByBucket().stream())
                    .forEach(keeper -> print("COPIES MAY REMAIN because of " + keeper));
        }
        receipt.links()
                .forEach(link -> print("link " + link + " has read the topic; erase the records in its cluster too"));
    }
}
