package io.millrace.it.cluster;

import io.millrace.testing.Checkout;
import io.millrace.testing.Prerequisites;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import java.util.stream.Stream;

/** Compiles the C sources among the resources of this package, once for each version. */
final class CPrograms {
    private CPrograms() {}

    /** Returns the file that the compiler makes of {@code NAME.c}, and names {@code output}. */
    static Path compiled(String name, String output, String... options) {
        try (InputStream resource = Objects.requireNonNull(CPrograms.class.getResourceAsStream(name + ".c"))) {
            String source = new String(resource.readAllBytes(), StandardCharsets.UTF_8);
            return Checkout.cached(name, source, directory -> {
                        Path file = Files.writeString(directory.resolve(name + ".c"), source);
                        compile(file, directory.resolve(output), List.of(options));
                    })
                    .resolve(output);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static void compile(Path source, Path output, List<String> options) {
        Commands.Result built = Commands.attempt(
                Stream.concat(Stream.of("cc", "-O2", "-o", output.toString(), source.toString()), options.stream())
                        .toArray(String[]::new));
        if (built.code() != 0) {
            throw Prerequisites.missing("Faults of disks, clocks and delays need a C compiler: " + built.output());
        }
    }
}
