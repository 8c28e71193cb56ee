package io.millrace.it.cluster;

import io.millrace.cli.Main;
import io.millrace.cli.command.Terminal;
import io.millrace.output.StandardOutput;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * The command line tool, as a script uses it: {@link #run} in this process, which costs no start of a JVM, and {@link #launch} through the launcher, laid out as in a release archive.
 * Nobody sits at either terminal. For one test thread.
 */
public final class CliTool {
    private static final int LAUNCH_DEADLINE_SECONDS = 60;

    /** An invalid address, so that a command without a broker fails instead of using the default port. */
    private static final String NO_BROKER = "127.0.0.1:none";

    private final Path home;
    private final String bootstrap;

    /** How a command ended, and what it said. */
    public record Run(int exitCode, String out, String err) {
        public List<String> lines() {
            return out.lines().toList();
        }
    }

    private CliTool(Path home, String bootstrap) {
        this.home = home;
        this.bootstrap = bootstrap;
    }

    /**
     * @param home an empty folder, for what commands write
     * @param bootstrap the broker that commands talk to unless they say otherwise; empty: each must name its own
     */
    public static CliTool in(Path home, String bootstrap) {
        return new CliTool(home, bootstrap.isEmpty() ? NO_BROKER : bootstrap);
    }

    /** Without input. */
    public Run run(String... arguments) {
        return runWith("", arguments);
    }

    public Run runWith(String input, String... arguments) {
        return runWith(new ByteArrayInputStream(input.getBytes(StandardCharsets.UTF_8)), Map.of(), arguments);
    }

    /** @param variables added to the command's environment */
    public Run runWith(InputStream input, Map<String, String> variables, String... arguments) {
        return run(input, variables, new ByteArrayOutputStream(), arguments);
    }

    /** @param err receives the standard error while the command runs, for another thread to read */
    public Run runWatched(ByteArrayOutputStream err, String... arguments) {
        return run(InputStream.nullInputStream(), Map.of(), err, arguments);
    }

    private Run run(InputStream input, Map<String, String> variables, ByteArrayOutputStream err, String[] arguments) {
        Map<String, String> environment = new HashMap<>(variables);
        environment.putIfAbsent("MILLRACE_BOOTSTRAP", bootstrap);
        environment.put("XDG_CONFIG_HOME", home.resolve("config").toString());
        ByteArrayOutputStream out = new ByteArrayOutputStream();
        StandardOutput standard = new StandardOutput(out, () -> false);
        Terminal terminal = new Terminal(
                input,
                standard,
                new PrintStream(standard, true, StandardCharsets.UTF_8),
                new PrintStream(err, true, StandardCharsets.UTF_8),
                false,
                false,
                false,
                environment,
                System::nanoTime,
                null);
        int exitCode = Main.run(terminal, arguments);
        return new Run(exitCode, out.toString(StandardCharsets.UTF_8), err.toString(StandardCharsets.UTF_8));
    }

    /** As a process of its own, with the broker in its environment. */
    public Run launch(String input, String... arguments) throws IOException, InterruptedException {
        Path out = Files.createTempFile(home, "out", ".txt");
        Path err = Files.createTempFile(home, "err", ".txt");
        List<String> command = new ArrayList<>(List.of(Installation.launcher().toString()));
        command.addAll(List.of(arguments));
        ProcessBuilder builder =
                new ProcessBuilder(command).redirectOutput(out.toFile()).redirectError(err.toFile());
        builder.environment().put("JAVA_HOME", System.getProperty("java.home"));
        builder.environment().put("MILLRACE_BOOTSTRAP", bootstrap);
        Process process = builder.start();
        try (OutputStream in = process.getOutputStream()) {
            in.write(input.getBytes(StandardCharsets.UTF_8));
        } catch (IOException e) {
            // It ended before it read its input: its exit code says why.
        }
        if (!process.waitFor(LAUNCH_DEADLINE_SECONDS, TimeUnit.SECONDS)) {
            process.destroyForcibly();
            throw new IllegalStateException("did not end: " + command + "\n" + Files.readString(err));
        }
        return new Run(process.exitValue(), Files.readString(out), Files.readString(err));
    }
}
