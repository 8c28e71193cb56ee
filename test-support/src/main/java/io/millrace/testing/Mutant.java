package io.millrace.testing;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.Method;
import java.net.URL;
import java.net.URLClassLoader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import javax.tools.ToolProvider;

/** Loads a second copy of the broker and of the model, in which some source files are edited. */
public final class Mutant extends URLClassLoader {
    private static final List<String> COPIED = List.of(
            "io.millrace.replication.",
            "io.millrace.replay.",
            "io.millrace.broker.",
            "io.millrace.amqp.",
            "io.millrace.tiered.",
            "io.millrace.mirror.",
            "io.millrace.kafka.");

    /**
     * Replaces a text that occurs exactly once.
     *
     * @param file relative to the module of the test
     */
    public record Edit(String file, String text, String replacement) {}

    private Mutant(Path classes) throws IOException {
        super(new URL[] {classes.toUri().toURL()}, Mutant.class.getClassLoader());
    }

    public static Mutant compile(List<Edit> edits, Path directory) throws IOException {
        List<String> arguments = new ArrayList<>(List.of(
                "-proc:none",
                "-encoding",
                "UTF-8",
                "-cp",
                System.getProperty("java.class.path"),
                "-d",
                directory.toString()));
        for (Edit edit : edits) {
            Path original = Path.of(edit.file());
            Path copy = directory.resolve(original.getFileName());
            String source = Files.readString(Files.exists(copy) ? copy : original);
            assertThat(source)
                    .as("the rule has moved within %s; update its edit", original)
                    .containsOnlyOnce(edit.text());
            arguments.add(Files.writeString(copy, source.replace(edit.text(), edit.replacement()))
                    .toString());
        }
        ByteArrayOutputStream output = new ByteArrayOutputStream();
        int status = ToolProvider.getSystemJavaCompiler().run(null, output, output, arguments.toArray(String[]::new));
        assertThat(status).as(output.toString(StandardCharsets.UTF_8)).isZero();
        return new Mutant(directory);
    }

    /** Returns the result of the static method {@code String failure(long seed)} of this copy of a model. */
    public String failure(Class<?> model, long seed) throws ReflectiveOperationException {
        return callFailure(loadClass(model.getName()), seed);
    }

    /** As {@link #failure}, for the original of a model. */
    public static String failureWithoutEdits(Class<?> model, long seed) throws ReflectiveOperationException {
        return callFailure(model, seed);
    }

    private static String callFailure(Class<?> model, long seed) throws ReflectiveOperationException {
        Method method = model.getDeclaredMethod("failure", long.class);
        method.setAccessible(true);
        return (String) method.invoke(null, seed);
    }

    @Override
    protected synchronized Class<?> loadClass(String name, boolean resolve) throws ClassNotFoundException {
        if (COPIED.stream().noneMatch(name::startsWith)) {
            return super.loadClass(name, resolve);
        }
        Class<?> loaded = findLoadedClass(name);
        if (loaded != null) {
            return loaded;
        }
        String file = name.replace('.', '/') + ".class";
        if (findResource(file) != null) {
            return findClass(name);
        }
        try (InputStream original = getParent().getResourceAsStream(file)) {
            if (original == null) {
                throw new ClassNotFoundException(name);
            }
            byte[] bytes = original.readAllBytes();
            return defineClass(name, bytes, 0, bytes.length);
        } catch (IOException e) {
            throw new ClassNotFoundException(name, e);
        }
    }
}
