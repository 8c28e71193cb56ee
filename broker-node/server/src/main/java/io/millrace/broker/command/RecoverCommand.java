package io.millrace.broker.command;

import io.millrace.broker.host.DataDirectory;
import io.millrace.broker.host.RecoveryFiles;
import io.millrace.broker.process.ExitCode;
import io.millrace.broker.recovery.DirectoryRecovery;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.RecoveryInput;
import io.millrace.internal.v1.SurvivorReport;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.row.OffsetGaps;
import io.millrace.time.Time;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

/** {@code cluster recover}: lets the stopped survivors of a cluster continue without the majority that they have lost. */
@Command(
        name = "recover",
        header = "Recover shards that have lost the majority of their replicas.",
        description = {
            "Works on the data directory of a stopped broker. For each such shard, the survivor with the newest log becomes the"
                    + " only voter, and the data directories of the lost brokers are refused from then on.",
            "Acknowledged records can be lost, and this cannot be undone. If the lost brokers can be started again, do that instead.",
            "With several survivors, first create a report on each. Then run the same command with all reports on each."
        },
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "Examples:",
            "  millrace cluster recover /var/lib/millrace --lost 2,3 --dry-run",
            "  millrace cluster recover /var/lib/millrace --lost 2,3",
            "  millrace cluster recover /var/lib/millrace --report broker-1.report",
            "  millrace cluster recover /var/lib/millrace --lost 4,5 --shard 3 --with broker-1.report",
            "",
            "Exit codes: 0 success; 2 invalid request, or not confirmed; 4 the directory is in use or not writable;"
                    + " 5 newer data format, or a fenced directory; 6 damaged data."
        })
public final class RecoverCommand implements Callable<Integer> {
    private static final String CONFIRMATION = "recover";

    @Parameters(paramLabel = "DIR", description = "Data directory of a surviving broker, which must be stopped.")
    private Path root = Path.of("");

    @Option(
            names = "--lost",
            split = ",",
            paramLabel = "BROKER",
            description = "Brokers whose data directories are lost.")
    private List<Integer> lost = new ArrayList<>();

    @Option(
            names = "--shard",
            split = ",",
            paramLabel = "N",
            description =
                    "Recover only these data shards. The metadata must have its majority. Default: all shards without one.")
    private List<Integer> shards = new ArrayList<>();

    @Option(names = "--with", split = ",", paramLabel = "FILE", description = "Reports of the other survivors.")
    private List<Path> reports = new ArrayList<>();

    @Option(names = "--report", paramLabel = "FILE", description = "Only write this broker's report to the file.")
    private @Nullable Path report;

    @Option(
            names = "--prefer",
            split = ",",
            paramLabel = "BROKER",
            description =
                    "If the newest replica of a shard has damaged records, continue with that of the first of these brokers.")
    private List<Integer> preferred = new ArrayList<>();

    @Option(names = "--allow-empty", description = "Start a shard without a surviving replica empty.")
    private boolean allowsEmpty;

    @Option(
            names = "--offset-gap",
            paramLabel = "N",
            description =
                    "Skip N offsets in each recovered partition, so that readers that were ahead miss no new record."
                            + " Lag counts a smaller gap as records. Default and maximum: 1000000000.")
    private int offsetGap = OffsetGaps.SIZE;

    @Option(
            names = {"--dry-run", "--validate-only"},
            description = "Print the plan and what may be missing, and change nothing.")
    private boolean isDryRun;

    @Option(
            names = {"-y", "--yes"},
            description = "Skip the confirmation.")
    private boolean isConfirmed;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    private final Time time;
    private final RandomGenerator random;
    private final long pid;
    private final Supplier<@Nullable String> answer;

    /** The parent of the command. The launcher passes the other cluster commands to the client's program. */
    @Command(name = "cluster", description = "Recover a cluster.", mixinStandardHelpOptions = true)
    public static final class Group {}

    /** @param answer reads a line from standard input, or returns null if there is none */
    public RecoverCommand(Time time, RandomGenerator random, long pid, Supplier<@Nullable String> answer) {
        this.time = time;
        this.random = random;
        this.pid = pid;
        this.answer = answer;
    }

    @Override
    public Integer call() {
        if (report != null
                && !(lost.isEmpty()
                        && shards.isEmpty()
                        && reports.isEmpty()
                        && preferred.isEmpty()
                        && !allowsEmpty
                        && offsetGap == OffsetGaps.SIZE
                        && !isDryRun)) {
            throw new ParameterException(
                    spec.commandLine(), "--report cannot be combined with the options of a recovery.");
        }
        PrintWriter out = spec.commandLine().getOut();
        try (DataDirectory directory = DataDirectory.openForRecovery(root, pid, random)) {
            if (report != null) {
                writeReport(directory, report);
                out.println("Wrote the report of broker " + directory.identity().brokerId() + " to " + report + ".");
            } else {
                recover(directory, out);
            }
            return ExitCode.STOPPED.number();
        } catch (FaultException e) {
            spec.commandLine().getErr().println(e.getMessage());
            return ExitCode.of(e.fault().code()).number();
        } finally {
            out.flush();
        }
    }

    private void writeReport(DataDirectory directory, Path file) {
        try {
            Files.writeString(file, RecoveryFiles.text(DirectoryRecovery.report(directory, time)));
        } catch (IOException e) {
            throw Faults.failed(ErrorCode.DIRECTORY_NOT_WRITABLE, file.toString(), "Cannot write the report: " + e, e);
        }
    }

    private static SurvivorReport readReport(Path file) {
        try {
            return RecoveryFiles.read(file, SurvivorReport.parser());
        } catch (FaultException e) {
            throw Faults.failed(
                    ErrorCode.INVALID_CONFIG,
                    file.toString(),
                    "The file is missing, incomplete, or no report of this release. Create it with --report, and copy it again.",
                    e);
        }
    }

    private void recover(DataDirectory directory, PrintWriter out) {
        RecoveryInput request = RecoveryInput.newBuilder()
                .addAllLostBrokers(lost)
                .addAllShards(shards)
                .setAllowEmpty(allowsEmpty)
                .setOffsetGap(offsetGap)
                .addAllPreferredBrokers(preferred)
                .addAllReports(reports.stream().map(RecoverCommand::readReport).toList())
                .build();
        DirectoryRecovery recovery = DirectoryRecovery.plan(directory, request, time);
        if (recovery.state() == DirectoryRecovery.State.INTERRUPTED) {
            out.println("An earlier recovery was interrupted. It continues with its own options and reports.");
        }
        recovery.description().forEach(out::println);
        if (recovery.isEmpty()) {
            return;
        }
        out.println();
        if (recovery.state() != DirectoryRecovery.State.COMPLETE) {
            if (isDryRun) {
                out.println("This was a dry run. Nothing was changed.");
                return;
            }
            confirm(out);
            recovery.run(random, out::println);
        }
        out.println("Broker " + directory.identity().brokerId()
                + " is recovered. Recover any other survivors in the plan, and start all survivors. Then start"
                + " brokers with empty data directories in place of the lost ones.");
    }

    private void confirm(PrintWriter out) {
        if (isConfirmed) {
            return;
        }
        out.println("This cannot be undone. Make sure that the lost brokers are stopped, and type \"" + CONFIRMATION
                + "\" to continue:");
        out.flush();
        String typed = answer.get();
        if (typed == null || !typed.strip().equals(CONFIRMATION)) {
            throw Faults.failed(
                    ErrorCode.INVALID_CONFIG,
                    "",
                    "The recovery was not confirmed, so nothing was changed. In a script, add --yes.");
        }
    }
}
