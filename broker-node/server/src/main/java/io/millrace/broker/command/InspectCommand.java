package io.millrace.broker.command;

import io.millrace.broker.host.DataDirectory;
import io.millrace.broker.host.Identity;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.replica.MetadataMachine;
import io.millrace.broker.process.ExitCode;
import io.millrace.broker.recovery.RecordExport;
import io.millrace.error.FaultException;
import io.millrace.output.ClosedPipeException;
import io.millrace.output.ExportWriter;
import io.millrace.output.StandardOutput;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.row.PartitionRow;
import io.millrace.storage.Family;
import io.millrace.storage.LogPosition;
import io.millrace.storage.PartitionIndex;
import io.millrace.storage.ShardLog;
import io.millrace.storage.StorageException;
import io.millrace.storage.file.DiskFiles;
import io.millrace.storage.index.FileRow;
import io.millrace.storage.index.FileRows;
import io.millrace.storage.index.PartitionIndexes;
import io.millrace.storage.log.SegmentInspector;
import io.millrace.storage.log.SegmentInspector.Verdict;
import io.millrace.time.Time;
import java.io.BufferedOutputStream;
import java.io.Closeable;
import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedSet;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.ArgGroup;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/**
 * {@code inspect}: checks the files of a data directory byte by byte, without a broker and without changes. It prints
 * plain text. It exits with {@link ExitCode#DAMAGED} where something is damaged, else with {@link ExitCode#WRONG_DATA}
 * where something was written by a newer version.
 */
@Command(
        name = "inspect",
        description =
                "Inspect a data directory and verify every log frame, or export its records, without modifying anything.",
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "Examples:",
            "  millrace inspect /var/lib/millrace",
            "  millrace inspect /var/lib/millrace --frames --shard 1",
            "  millrace inspect /var/lib/millrace --export orders --partition 0 --from 5000 > orders.ndjson",
            "",
            "Exit codes: 0 all data is valid; 2 invalid command line; 5 newer data format; 6 damaged data."
        })
public final class InspectCommand implements Callable<Integer> {
    @Parameters(paramLabel = "DIR", description = "Data directory of a broker.")
    private @Nullable Path directory;

    @Option(names = "--shard", paramLabel = "N", description = "Inspect only this shard.")
    private @Nullable Integer shard;

    @Option(names = "--frames", description = "List every frame, not only the counts.")
    private boolean listsFrames;

    @ArgGroup(exclusive = false, heading = "Export:%n")
    private @Nullable Export export;

    /** The options of an export. */
    static final class Export {
        @Option(
                names = "--export",
                required = true,
                paramLabel = "TOPIC",
                description = "Print the records of the topic with this name or ID, instead of the report.")
        private String topic = "";

        @Option(
                names = {"-p", "--partition", "--partitions"},
                paramLabel = "N",
                description = "Export only this partition.")
        private @Nullable Integer partition;

        @Option(names = "--from", paramLabel = "OFFSET", description = "Export the records from this offset on.")
        private long fromOffset;

        @Option(
                names = {"-f", "-o", "--format", "--output"},
                paramLabel = "FORMAT",
                description = "Output format, as in millrace consume: ${COMPLETION-CANDIDATES}. Default: json.")
        private ExportFormat format = ExportFormat.JSON;

        @Option(names = "--uncommitted", description = "Also export the records of open and aborted transactions.")
        private boolean includesUncommitted;
    }

    @Spec
    private @Nullable CommandSpec spec;

    private final StandardOutput records;
    private final Time time;
    private boolean isDamaged;
    private boolean isNewer;

    /** @param records receives an export */
    public InspectCommand(StandardOutput records, Time time) {
        this.records = records;
        this.time = time;
    }

    @Override
    public Integer call() {
        boolean isWhole = false;
        try {
            int exitCode = run();
            isWhole = exitCode == ExitCode.STOPPED.number();
            return exitCode;
        } finally {
            if (!isWhole && export != null && export.format == ExportFormat.JSON) {
                ExportWriter.markFailure(records);
            }
        }
    }

    private int run() {
        Path root = directory;
        if (root == null || spec == null) {
            throw new IllegalStateException("run by picocli");
        }
        PrintWriter out = spec.commandLine().getOut();
        try {
            Identity identity = DataDirectory.read(root);
            SortedSet<Integer> shards = DataDirectory.readShards(root);
            if (export != null) {
                return export(root, export, shards, spec.commandLine().getErr()).number();
            }
            out.printf(
                    Locale.ROOT,
                    "cluster %s, broker %d, incarnation %d, %d data shard(s), directory of format %d%n",
                    identity.clusterId(),
                    identity.brokerId(),
                    identity.incarnation(),
                    shards.tailSet(ShardEntry.METADATA_SHARD + 1).size(),
                    Identity.FORMAT);
            Map<UUID, String> topics = Map.of();
            for (int id : shards) {
                if (id == ShardEntry.METADATA_SHARD) {
                    topics = metadata(root, out);
                }
                if (shard == null || shard == id) {
                    inspect(id, DataDirectory.ShardPaths.of(root, id), topics, out);
                }
            }
        } catch (FaultException e) {
            spec.commandLine().getErr().println(e.getMessage());
            return ExitCode.of(e.fault().code()).number();
        } finally {
            out.flush();
        }
        return (isDamaged ? ExitCode.DAMAGED : isNewer ? ExitCode.WRONG_DATA : ExitCode.STOPPED).number();
    }

    private ExitCode export(Path root, Export options, SortedSet<Integer> shards, PrintWriter err) {
        OutputStream out = new BufferedOutputStream(records, 1 << 16);
        RecordExport reader = new RecordExport(
                root,
                new RecordExport.Request(
                        options.topic, options.partition, options.fromOffset, options.includesUncommitted),
                options.format.writingTo(out),
                err::println,
                time);
        // The records are also flushed if the export fails.
        try (Closeable _ = out::flush) {
            boolean isWhole = reader.run(shards.stream()
                    .filter(id -> shard == null || shard.equals(id))
                    .toList());
            return isWhole ? ExitCode.STOPPED : ExitCode.DAMAGED;
        } catch (ClosedPipeException e) {
            return ExitCode.STOPPED;
        } catch (IOException e) {
            err.println("Cannot write the records: " + e.getMessage());
            return ExitCode.BUG;
        }
    }

    /** Returns the names of topics by id. */
    private Map<UUID, String> metadata(Path root, PrintWriter out) {
        Path index =
                DataDirectory.ShardPaths.of(root, ShardEntry.METADATA_SHARD).index();
        try (PartitionIndex.View view = PartitionIndexes.inspect(index)) {
            ClusterImage image = MetadataMachine.image(view);
            image.topics().all().stream()
                    .sorted(Comparator.comparing(Topic::namespace).thenComparing(Topic::name))
                    .forEach(topic -> out.printf(
                            Locale.ROOT,
                            "topic %s: id %s, %s, %d partition(s)%n",
                            topic.qualifiedName(),
                            topic.id(),
                            topic.state(),
                            topic.partitions().size()));
            return image.topics().all().stream()
                    .collect(Collectors.toMap(
                            Topic::id, topic -> topic.qualifiedName().toString()));
        } catch (StorageException e) {
            damaged(out, "metadata index", e);
            return Map.of();
        }
    }

    private void inspect(int id, DataDirectory.ShardPaths paths, Map<UUID, String> topics, PrintWriter out) {
        out.printf(Locale.ROOT, "%nshard %d%n", id);
        Covered covered = inspectIndex(paths.index(), topics, out);
        for (Path file : segments(paths.log(), out)) {
            inspectSegment(file, covered, out);
        }
    }

    /**
     * The part of the log that the index covers: none of it may be damaged.
     *
     * @param durable the index covers everything before this position
     * @param liveBytes of each segment file that has any
     */
    private record Covered(LogPosition durable, Map<Integer, Long> liveBytes) {
        /**
         * Whether the index covers the position. A file of moved extents is written and forced as a whole before an
         * extent row points to it.
         */
        boolean has(int file, long position) {
            return ShardLog.isMoved(file)
                    ? liveBytes.containsKey(file)
                    : new LogPosition(file, (int) position).compareTo(durable) < 0;
        }
    }

    private Covered inspectIndex(Path directoryOfIndex, Map<UUID, String> topics, PrintWriter out) {
        try (PartitionIndex.View view = PartitionIndexes.inspect(directoryOfIndex)) {
            out.printf(
                    Locale.ROOT,
                    "  index: format %d, applied term %d index %d, log to %s%n",
                    PartitionIndexes.format(view),
                    view.applied().term(),
                    view.applied().raftIndex(),
                    view.applied().logEnd());
            Map<Family, Long> counts = PartitionIndexes.count(view);
            out.println("  rows: "
                    + counts.entrySet().stream()
                            .filter(entry -> entry.getValue() > 0)
                            .map(entry -> entry.getKey().columnFamily() + " " + entry.getValue())
                            .collect(Collectors.joining(", ")));
            for (Partition partition : PartitionRow.all(view)) {
                out.printf(
                        Locale.ROOT,
                        "  partition %s/%d: offsets %d to %d, %d record(s), %d byte(s), leader epoch %d%n",
                        topics.getOrDefault(
                                partition.id().topic(), partition.id().topic().toString()),
                        partition.id().number(),
                        partition.logStart(),
                        partition.logEnd(),
                        partition.records(),
                        partition.bytes(),
                        partition.leaderEpoch());
            }
            Map<Integer, Long> live = FileRows.all(view).stream()
                    .filter(row -> row.liveBytes() > 0)
                    .collect(Collectors.toMap(FileRow::file, FileRow::liveBytes));
            return new Covered(view.applied().logEnd(), live);
        } catch (StorageException e) {
            damaged(out, "index", e);
            return new Covered(LogPosition.START, Map.of());
        }
    }

    private List<Path> segments(Path log, PrintWriter out) {
        if (!Files.isDirectory(log)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(log)) {
            return files.filter(Files::isRegularFile).sorted().toList();
        } catch (IOException e) {
            out.printf(Locale.ROOT, "  DAMAGED: cannot read the log directory: %s%n", e);
            isDamaged = true;
            return List.of();
        }
    }

    private void inspectSegment(Path file, Covered covered, PrintWriter out) {
        Map<Verdict, Long> counts = new EnumMap<>(Verdict.class);
        try {
            boolean[] isInside = new boolean[1];
            String[] format = {"no format"};
            boolean isValid = new SegmentInspector(DiskFiles.buffered()).inspect(file, place -> {
                counts.merge(place.verdict(), 1L, Long::sum);
                boolean isInvalid = place.verdict() == Verdict.INVALID;
                // After the end of what the index covers, a crash may have left an incomplete flush. The next start
                // truncates it.
                isInside[0] |= isInvalid && covered.has(number(file), place.position());
                if (place.verdict() == Verdict.FILE_HEADER) {
                    format[0] = place.detail();
                }
                if (listsFrames || isInvalid || place.verdict() == Verdict.NEWER_FORMAT) {
                    out.printf(
                            Locale.ROOT,
                            "    %10d %-12s %d byte(s) term %d index %d payload %d  %s%n",
                            place.position(),
                            place.verdict(),
                            place.bytes(),
                            place.term(),
                            place.raftIndex(),
                            place.payloadBytes(),
                            place.detail());
                }
            });
            isDamaged |= isInside[0];
            boolean isOfNewer = counts.containsKey(Verdict.NEWER_FORMAT);
            isNewer |= isOfNewer;
            boolean isOrphan = ShardLog.isMoved(number(file)) && !covered.has(number(file), 0);
            String verdict = isOfNewer
                    ? "NEWER FORMAT: written by a newer version of Millrace"
                    : isOrphan
                            ? "an unreferenced copy, which is removed at the next start"
                            : isValid
                                    ? "valid"
                                    : isInside[0]
                                            ? "DAMAGED"
                                            : "incomplete last write, which is truncated at the next start";
            out.printf(
                    Locale.ROOT,
                    "  segment %s: %s %s, %d of %d byte(s) live, %s%n",
                    file.getFileName(),
                    verdict,
                    counts,
                    covered.liveBytes().getOrDefault(number(file), 0L),
                    Files.size(file),
                    format[0]);
        } catch (IOException e) {
            damaged(
                    out,
                    "segment " + file.getFileName(),
                    new StorageException(StorageException.Kind.IO, e.toString(), e));
        } catch (IllegalArgumentException e) {
            out.printf(Locale.ROOT, "  %s is not a segment file%n", file.getFileName());
        } catch (StorageException e) {
            damaged(out, "segment " + file.getFileName(), e);
        }
    }

    /** Returns the number of a segment file, from its name. The inspector has refused all other files. */
    private static int number(Path file) {
        String name = String.valueOf(file.getFileName());
        return Integer.parseInt(name.substring(0, name.indexOf('.')));
    }

    private void damaged(PrintWriter out, String what, StorageException e) {
        if (e.kind() == StorageException.Kind.NEWER_FORMAT) {
            isNewer = true;
            out.printf(
                    Locale.ROOT,
                    "  NEWER FORMAT: the %s was written by a newer version of Millrace: %s%n",
                    what,
                    e.getMessage());
            return;
        }
        isDamaged = true;
        out.printf(Locale.ROOT, "  DAMAGED (%s): the %s cannot be read: %s%n", e.kind(), what, e.getMessage());
    }
}
