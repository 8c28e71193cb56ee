package io.millrace.cli.demo;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.TerminalCommand;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "demo",
        header = "Run a self-checking demo with a temporary broker.",
        description = "Starts a temporary broker and appends 200,000 flight events. Replays them from the"
                + " beginning, from a timestamp and by key, then kills the broker (kill -9) while a"
                + " consumer group is reading. Verifies every record that it reads, and deletes its data on exit.",
        footer = {"", "Examples:", "  millrace demo", "  millrace demo --keep"})
public final class DemoCommand extends TerminalCommand {
    private static final String EVENTS = "flights-200k.ndjson.gz";

    @Option(
            names = "--keep",
            description =
                    "Keep the broker running, add a group with lag and a queue with dead messages, and print the console's address.")
    private boolean keep;

    @Option(
            names = "--directory",
            paramLabel = "DIR",
            description = "Parent directory for the demo's data. Default: the system's temporary directory.")
    private @Nullable Path parent;

    @Override
    public Integer call() throws Exception {
        Path home = terminal.home();
        if (home == null) {
            throw new CliException(
                    ExitCode.USAGE, "the demo must be started through the launcher script: ./millrace demo");
        }
        Path events = home.resolve("deploy").resolve("demo").resolve(EVENTS);
        if (!Files.exists(events)) {
            throw new CliException(ExitCode.NOT_FOUND, "demo data file not found: " + events);
        }
        Path where = parent == null ? Path.of(System.getProperty("java.io.tmpdir")) : parent;
        if (!Files.isDirectory(where)) {
            throw new CliException(ExitCode.NOT_FOUND, "directory not found: " + where);
        }
        String launcher = home.resolve("millrace").toString();
        Demo.Console console =
                new Demo.Console(terminal.out(), terminal.outStyle(), terminal.outIsTerminal(), terminal.nanos());
        DemoSession.Setup setup =
                new DemoSession.Setup(events, where.toAbsolutePath(), List.of(launcher, "broker"), "./millrace", keep);
        return (new DemoSession(console, setup).run() ? ExitCode.OK : ExitCode.FAILURE).number();
    }
}
