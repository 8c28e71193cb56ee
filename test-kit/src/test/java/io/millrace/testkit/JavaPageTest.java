package io.millrace.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.millrace.client.ClientConfig;
import io.millrace.client.MillraceClient;
import io.millrace.testing.FullStage;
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
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import javax.tools.ToolProvider;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.api.io.TempDir;

/** The examples of docs/develop/java.md compile, its first program runs, and client-settings.md lists every setting. */
@Timeout(400)
@ExtendWith(MillraceExtension.class)
@FullStage
class JavaPageTest {
    private static final Pattern EXAMPLE = Pattern.compile("```java\\n(.*?)```", Pattern.DOTALL);
    private static final Pattern CLASS = Pattern.compile("^(?:public )?class (\\w+)", Pattern.MULTILINE);
    private static final String AROUND_A_PIECE = """
        import io.millrace.client.*;
        import io.millrace.client.json.JsonCodec;
        import java.time.*;
        import java.util.*;

        class Piece%s {
            void run(MillraceClient client) throws Exception {
                %s
            }
        }
        """;

    private static String page() throws IOException {
        return Files.readString(Path.of("../docs/develop/java.md"));
    }

    @Test
    void everyExampleCompilesAndTheFirstProgramRuns(Sandbox millrace, @TempDir Path directory) throws Exception {
        List<String> sources = new ArrayList<>();
        Matcher example = EXAMPLE.matcher(page());
        while (example.find()) {
            String code = example.group(1);
            Matcher program = CLASS.matcher(code);
            boolean isWhole = code.startsWith("import ") && program.find();
            Path file = directory.resolve((isWhole ? program.group(1) : "Piece" + sources.size()) + ".java");
            Files.writeString(file, isWhole ? code : AROUND_A_PIECE.formatted(sources.size(), code));
            sources.add(file.toString());
        }
        assertThat(sources).hasSize(6);

        List<String> options = new ArrayList<>(
                List.of("-proc:none", "-classpath", System.getProperty("java.class.path"), "-d", directory.toString()));
        options.addAll(sources);
        ByteArrayOutputStream errors = new ByteArrayOutputStream();
        int failed = ToolProvider.getSystemJavaCompiler().run(null, null, errors, options.toArray(String[]::new));
        assertThat(failed).as(errors.toString(StandardCharsets.UTF_8)).isZero();

        try (URLClassLoader classes =
                new URLClassLoader(new URL[] {directory.toUri().toURL()})) {
            // It ends when both orders were handled by the group and by the queue.
            classes.loadClass("Orders").getMethod("main", String[].class).invoke(null, (Object)
                    new String[] {millrace.bootstrap()});
        }
    }

    @Test
    void theTablesListEverySetting(MillraceClient client) throws IOException {
        Map<String, String> unknown = Map.of("no.such.setting", "1");
        List<Throwable> refusals = List.of(
                catchThrowable(() -> ClientConfig.fromProperties(unknown)),
                catchThrowable(() -> client.subscribe("orders").with(unknown)));
        String page = Files.readString(Path.of("../docs/reference/client-settings.md"));
        for (Throwable refusal : refusals) {
            String known = String.valueOf(refusal.getMessage()).replaceFirst("(?s).*valid settings are \\[(.*)]", "$1");
            assertThat(known.split(", "))
                    .hasSizeGreaterThan(10)
                    .allSatisfy(key -> assertThat(page).contains("`" + key + "`"));
        }
    }
}
