package io.millrace.it.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.millrace.broker.command.InspectCommand;
import io.millrace.broker.command.RecoverCommand;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.it.cluster.CliTool;
import io.millrace.output.StandardOutput;
import io.millrace.time.Time;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.PrintWriter;
import java.io.StringWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;

/** Runs the commands for stopped brokers in this process. */
final class OfflineTools {
    private OfflineTools() {}

    static CliTool.Run recover(Path directory, String... options) {
        return recoverAnswering(null, directory, options);
    }

    static CliTool.Run recoverAnswering(@Nullable String answer, Path directory, String... options) {
        StringWriter out = new StringWriter();
        StringWriter err = new StringWriter();
        int exitCode =
                run(new RecoverCommand(Time.system(), new Random(), 1, () -> answer), out, err, directory, options);
        return new CliTool.Run(exitCode, out.toString(), err.toString());
    }

    /** Runs a confirmed recovery, which must succeed. */
    @CanIgnoreReturnValue
    static String mustRecover(Path directory, String... options) {
        CliTool.Run run = recover(directory, TestBroker.concat(options, "--yes"));
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run.out();
    }

    static CliTool.Run inspect(Path directory, String... options) {
        ByteArrayOutputStream records = new ByteArrayOutputStream();
        StringWriter err = new StringWriter();
        int exitCode = run(
                new InspectCommand(new StandardOutput(records, () -> false), Time.system()),
                err,
                err,
                directory,
                options);
        return new CliTool.Run(exitCode, records.toString(StandardCharsets.UTF_8), err.toString());
    }

    /** Returns the committed values of a topic. */
    static List<String> export(Path directory, String topic) {
        CliTool.Run run = inspect(directory, "--export", topic, "--format", "value");
        assertThat(run.exitCode()).as(run.err()).isZero();
        return run.lines();
    }

    private static int run(Object command, StringWriter out, StringWriter err, Path directory, String... options) {
        return new CommandLine(command)
                .setOut(new PrintWriter(out))
                .setErr(new PrintWriter(err))
                .execute(TestBroker.concat(options, directory.toString()));
    }

    /** Returns the checksum of each file, except the lock. */
    static Map<Path, Integer> checksums(Path directory) throws IOException {
        Map<Path, Integer> sums = new TreeMap<>();
        try (Stream<Path> files = Files.walk(directory)) {
            for (Path file : files.filter(one -> Files.isRegularFile(one) && !one.endsWith("lock"))
                    .toList()) {
                sums.put(file, Arrays.hashCode(Files.readAllBytes(file)));
            }
        }
        return sums;
    }
}
