package io.millrace.it.arch;

import io.millrace.testing.Checkout;
import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The source of a test or a fixture.
 *
 * @param path relative to the root of the clone
 */
public record SourceFile(Path path, String text) {
    private static final String TEST = "@(Test|ParameterizedTest|RepeatedTest|TestFactory|Seeds|ArchTest)\\b";
    private static final String LATER_TIER = "@(FullStage|Nightly)\\b";

    /** Returns the files of all modules but {@code benchmarks}, whose measurements belong to no tier. */
    public static List<SourceFile> ofAllTests() {
        Path root = Checkout.root();
        List<SourceFile> sources = new ArrayList<>();
        try {
            addModule(root, root, sources);
            addFolder(root, root.resolve("test-support/src/main/java"), sources);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        return sources;
    }

    private static void addModule(Path root, Path module, List<SourceFile> sources) throws IOException {
        if (Files.exists(module.resolve("pom.xml")) && !module.equals(root.resolve("benchmarks"))) {
            addFolder(root, module.resolve("src/test/java"), sources);
            for (File child : Objects.requireNonNull(module.toFile().listFiles(File::isDirectory))) {
                addModule(root, child.toPath(), sources);
            }
        }
    }

    private static void addFolder(Path root, Path folder, List<SourceFile> sources) throws IOException {
        if (Files.isDirectory(folder)) {
            try (Stream<Path> files = Files.walk(folder)) {
                for (Path file :
                        files.filter(each -> each.toString().endsWith(".java")).toList()) {
                    sources.add(new SourceFile(root.relativize(file), Files.readString(file)));
                }
            }
        }
    }

    public String className() {
        return path.getFileName().toString().replace(".java", "");
    }

    public boolean contains(String regex) {
        return find(regex, text);
    }

    public boolean hasTests() {
        return contains("^    " + TEST);
    }

    /** Whether {@code ./mvnw verify} runs a test of this class. Blank lines separate the methods. */
    public boolean hasDefaultTest() {
        return !contains("^" + LATER_TIER)
                && Stream.of(text.split("\n\n")).anyMatch(method -> find(TEST, method) && !find(LATER_TIER, method));
    }

    private static boolean find(String regex, String text) {
        return Pattern.compile(regex, Pattern.MULTILINE).matcher(text).find();
    }

    @Override
    public String toString() {
        return path.toString();
    }
}
