package io.millrace.it.deploy;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.time.Duration;
import java.time.LocalTime;
import java.time.ZoneOffset;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.awaitility.Awaitility;

/**
 * Runs scripts in one directory, each in a new {@code bash -euo pipefail} and with a deadline. {@code shell.log} records
 * them with their output and duration. {@link Lab} decides in which namespaces they run. Not thread safe.
 */
final class Shell implements AutoCloseable {
    static final String PASSWORD = "correct horse battery";

    private static final Duration DEADLINE = Duration.ofMinutes(5);

    record Result(int exitCode, String out, String err) {
        String output() {
            return out + err;
        }
    }

    private final Path directory;
    private final Path scripts;
    private final Process server;
    private final StringBuilder definitions = new StringBuilder();
    private final Deque<String> cleanups = new ArrayDeque<>();
    private int count;

    /** @param wrapper a command that runs its arguments */
    Shell(Path directory, List<String> wrapper) {
        this.directory = directory;
        // In a session of its own, the wrapper can clean up even if the process group of the JVM is killed.
        List<String> command = new ArrayList<>(List.of("setsid", "--wait"));
        command.addAll(wrapper);
        command.add(Lab.SCRIPTS.resolve("serve").toString());
        try {
            scripts = Files.createTempDirectory(Files.createDirectories(directory), ".scripts");
            server = new ProcessBuilder(command)
                    .directory(directory.toFile())
                    .redirectErrorStream(true)
                    .redirectOutput(scripts.resolve("server.txt").toFile())
                    .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns a value as one word of a script. */
    static String quote(Object value) {
        return "'" + value.toString().replace("'", "'\\''") + "'";
    }

    Path directory() {
        return directory;
    }

    /** Adds functions or variables to all later scripts. */
    void define(String text) {
        definitions.append(text).append('\n');
    }

    /** Registers a script for {@link #close}, which runs the newest first and ignores exit codes. */
    void onClose(String script) {
        cleanups.push(script);
    }

    void write(String name, String text) {
        write(directory.resolve(name), text, StandardOpenOption.TRUNCATE_EXISTING);
    }

    String run(String script) {
        return run(script, DEADLINE);
    }

    /** Runs a script that must succeed, and returns its standard output without surrounding white space. */
    String run(String script, Duration deadline) {
        Result result = attempt(script, deadline);
        if (result.exitCode() != 0) {
            throw new AssertionError(script + "\nended with code " + result.exitCode() + ":\n" + result.output());
        }
        return result.out().strip();
    }

    /** Repeats a script until it succeeds. */
    void await(String script) {
        Awaitility.await()
                .atMost(DEADLINE)
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofSeconds(1))
                .untilAsserted(() -> run(script));
    }

    /** Runs commands of the manual without a terminal. Each that asks for a password reads {@link #PASSWORD}. */
    String follow(String commands) {
        String script = commands.replace("exec -it", "exec -i")
                .replaceAll("(?m)millrace (login|user create)\\b[^|;&#<\\\\\n]*$", "$0 <<<" + quote(PASSWORD));
        return run(script, DEADLINE.multipliedBy(3));
    }

    Result attempt(String script) {
        return attempt(script, DEADLINE);
    }

    /** Runs a script that may fail, but must end before the deadline. */
    Result attempt(String script, Duration deadline) {
        String name = scripts.resolve(Integer.toString(++count)).toString();
        write(Path.of(name + ".sh"), definitions + script, StandardOpenOption.TRUNCATE_EXISTING);
        log(LocalTime.now(ZoneOffset.UTC).withNano(0) + " $ " + script.strip());
        long start = System.nanoTime();
        Result result = execute(name, deadline);
        Duration elapsed = Duration.ofNanos(System.nanoTime() - start);
        log(result.output() + "[code " + result.exitCode() + ", " + elapsed.toMillis() + " ms]");
        if (result.exitCode() != 0 && elapsed.compareTo(deadline) >= 0) {
            throw new AssertionError(
                    script + "\ndid not end within " + deadline.toSeconds() + " s:\n" + result.output());
        }
        return result;
    }

    private Result execute(String name, Duration deadline) {
        Path status = Path.of(name + ".status");
        try {
            Writer requests = server.outputWriter(StandardCharsets.UTF_8);
            requests.write(deadline.toMillis() / 1000.0 + " " + name + "\n");
            requests.flush();
            Awaitility.await()
                    .atMost(deadline.plusMinutes(1))
                    .pollInSameThread()
                    .pollInterval(Duration.ofMillis(20))
                    .until(() -> Files.exists(status) || !server.isAlive());
            int exitCode = Integer.parseInt(Files.readString(status).strip());
            return new Result(exitCode, read(Path.of(name + ".out")), read(Path.of(name + ".err")));
        } catch (IOException e) {
            throw new UncheckedIOException("The shell has ended: " + read(scripts.resolve("server.txt")), e);
        }
    }

    private void log(String text) {
        write(directory.resolve("shell.log"), text + "\n", StandardOpenOption.APPEND);
    }

    private static void write(Path file, String text, StandardOpenOption mode) {
        try {
            Files.createDirectories(file.getParent());
            Files.writeString(file, text, StandardOpenOption.CREATE, mode);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static String read(Path file) {
        try {
            return new String(Files.readAllBytes(file), StandardCharsets.UTF_8);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** In a box, this ends every process that the scripts have started. */
    @Override
    public void close() {
        try (Writer requests = server.outputWriter(StandardCharsets.UTF_8)) {
            while (!cleanups.isEmpty()) {
                attempt(cleanups.pop());
            }
            requests.flush();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } finally {
            server.onExit().orTimeout(DEADLINE.toSeconds(), TimeUnit.SECONDS).join();
        }
    }
}
