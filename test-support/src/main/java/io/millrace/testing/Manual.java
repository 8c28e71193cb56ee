package io.millrace.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;

/** The Java programs in a version of the manual, which tests compile against the classes of this build. */
public enum Manual {
    CURRENT,

    /** The manual of {@link Release#LATEST}, from the Git history. */
    RELEASED;

    private static final Pattern JAVA_BLOCK = Pattern.compile("```java\\n(.*?)```", Pattern.DOTALL);

    /** Returns a file, given its path in the repository. */
    public String file(String path) throws IOException {
        return this == CURRENT
                ? Files.readString(Checkout.root().resolve(path))
                : String.join("\n", Checkout.run("git", "show", Release.LATEST + ":" + path));
    }

    /** Returns the Java code blocks of a page, in their order. */
    public List<String> programs(String page) throws IOException {
        return JAVA_BLOCK.matcher(file(page)).results().map(it -> it.group(1)).toList();
    }

    /** Returns the class path of the running test. */
    public static String classPath() {
        return System.getProperty("surefire.test.class.path", System.getProperty("java.class.path"));
    }

    /**
     * Compiles sources into a directory, and returns a loader for their classes.
     *
     * @param sources the code of each class, by its simple name
     */
    public static URLClassLoader compile(Path directory, Map<String, String> sources) throws IOException {
        List<String> options =
                new ArrayList<>(List.of("-proc:none", "-parameters", "-cp", classPath(), "-d", directory.toString()));
        for (Map.Entry<String, String> source : sources.entrySet()) {
            Path file = directory.resolve(source.getKey() + ".java");
            options.add(Files.writeString(file, source.getValue()).toString());
        }
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        int status = ToolProvider.getSystemJavaCompiler().run(null, null, errors, options.toArray(String[]::new));
        assertThat(status).as(errors.toString(StandardCharsets.UTF_8)).isZero();
        return new URLClassLoader(new URL[] {directory.toUri().toURL()}, Manual.class.getClassLoader());
    }
}
