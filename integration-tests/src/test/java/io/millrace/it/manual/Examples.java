package io.millrace.it.manual;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.millrace.it.cluster.Installation;
import io.millrace.it.load.Program;
import io.millrace.testing.Checkout;
import io.millrace.testing.Prerequisites;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Runs the programs in {@code examples}, set up as the manual describes. */
public record Examples(Path directory, String bootstrap) {
    /** The system's own, for which its packages are installed; another one may come first on the path. */
    public static final String PYTHON = "/usr/bin/python3";

    public static final String JAVA =
            Path.of(System.getProperty("java.home"), "bin", "java").toString();

    private static final Path HOME = Checkout.root().resolve("examples");
    private static final Path PROTOS = Checkout.root().resolve("proto/src/main/protobuf");
    private static final String PLUGIN = "/usr/bin/grpc_python_plugin";

    /** Returns the class path of the client in a clone, as a pattern. */
    public static String libraries() {
        return Installation.launcher().resolveSibling("lib") + "/*";
    }

    /** Returns the variables that the programs need, and generates the Python stubs on first use. */
    public Map<String, String> environment() throws IOException {
        Path stubs = directory.resolve("stubs");
        if (Files.notExists(stubs)) {
            Prerequisites.require(Files.isExecutable(Path.of(PLUGIN)), "Debian's gRPC for Python is not installed");
            shell(
                    "cd \"$1\" && protoc -I. --python_out=\"$0\" --grpc_python_out=\"$0\" --plugin=protoc-gen-grpc_python="
                            + PLUGIN + " millrace/v1/*.proto",
                    Files.createDirectory(stubs),
                    PROTOS);
        }
        // The test clients import the examples.
        String path = stubs + ":" + HOME.resolve("python");
        return Map.of("PYTHONPATH", path, "PYTHONDONTWRITEBYTECODE", "1", "MILLRACE_BOOTSTRAP", bootstrap);
    }

    public Program python(String name, String... arguments) throws IOException {
        return start(List.of(PYTHON, HOME.resolve("python/" + name).toString()), arguments);
    }

    public Program node(String name, String... arguments) throws IOException {
        Prerequisites.require(
                Files.isDirectory(HOME.resolve("node/node_modules")), "npm ci has not run in examples/node");
        Path folder = Files.createTempDirectory(directory, "node");
        shell(
                "cd \"$0\" && cp \"$1\"/*.js . && ln -s \"$1/node_modules\" . && cp -r \"$2/millrace\" .",
                folder,
                HOME.resolve("node"),
                PROTOS);
        return start(List.of("node", folder.resolve(name).toString()), arguments);
    }

    public Program java(String name, String... arguments) throws IOException {
        if (Files.notExists(directory.resolve(name + ".class"))) {
            shell(
                    "\"$0c\" -proc:none -cp \"$1\" -d \"$2\" \"$3\"",
                    JAVA,
                    libraries(),
                    directory,
                    HOME.resolve("java/" + name + ".java"));
        }
        return start(
                List.of(
                        JAVA,
                        "-Xmx128m",
                        "-XX:TieredStopAtLevel=1",
                        "-Djava.io.tmpdir=" + directory,
                        "-cp",
                        directory + ":" + libraries(),
                        name),
                arguments);
    }

    /** Waits until a program has ended with this exit code, and returns its output. */
    @CanIgnoreReturnValue
    public static String outputOf(Program program, int exitCode) {
        try (program) {
            assertThat(program.awaitEnd(Duration.ofMinutes(3)))
                    .as(program::output)
                    .isEqualTo(exitCode);
            return program.output();
        }
    }

    private Program start(List<String> command, String... arguments) throws IOException {
        return Program.start(
                directory,
                environment(),
                Stream.concat(command.stream(), Stream.of(arguments)).toList());
    }

    private void shell(String script, Object... arguments) throws IOException {
        outputOf(
                Program.start(
                        directory,
                        Map.of(),
                        Stream.concat(
                                        Stream.of("sh", "-c", script),
                                        Stream.of(arguments).map(String::valueOf))
                                .toList()),
                0);
    }
}
