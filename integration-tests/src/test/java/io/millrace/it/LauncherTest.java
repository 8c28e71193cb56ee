package io.millrace.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** What the launcher {@code millrace} gives to Java, seen by a script that stands in for it. */
class LauncherTest {
    private static final Path LAUNCHER = Path.of("..", "millrace");

    @TempDir
    Path home;

    @BeforeEach
    void install() throws IOException {
        Files.copy(LAUNCHER, home.resolve("millrace"));
        script("runtime/bin/java", """
            case "$*" in
                *-XshowSettings:system*) echo "    Effective CPU Count: ${CPUS:-2}" >&2 ;;
                *) printf '%s\\n' "$@" "charmap=$(locale charmap)" "messages=$(locale | sed -n 's/"//g; s/^LC_MESSAGES=//p')" "profile=${MILLRACE_JVM_PROFILE:-}" ;;
            esac
            """);
        script("bin/getconf", "echo \"${MACHINE_CPUS:-64}\"\n");
        Files.createDirectory(home.resolve("lib"));
        // Says that this Java cannot prepare faster starts.
        Files.createFile(home.resolve("lib/broker.jsa"));
    }

    private void script(String name, String text) throws IOException {
        Path file = home.resolve(name);
        Files.createDirectories(file.getParent());
        Files.writeString(file, "#!/usr/bin/env bash\n" + text);
        Files.setPosixFilePermissions(file, PosixFilePermissions.fromString("rwxr-xr-x"));
    }

    private List<String> launch(Map<String, String> environment, String... arguments)
            throws IOException, InterruptedException {
        ProcessBuilder builder = new ProcessBuilder(home.resolve("millrace").toString()).redirectErrorStream(true);
        builder.command().addAll(Arrays.asList(arguments));
        builder.environment().clear();
        builder.environment().put("PATH", home.resolve("bin") + ":/usr/local/bin:/usr/bin:/bin");
        builder.environment().putAll(environment);
        Process process = builder.start();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        assertThat(process.waitFor(1, TimeUnit.MINUTES)).isTrue();
        return output.lines().toList();
    }

    @ParameterizedTest
    @CsvSource({"LC_ALL,POSIX", "LC_ALL,C", "LANG,xx_XX.UTF-8", "LC_CTYPE,C", "NONE,''"})
    void givesJavaAnEncodingThatHoldsEveryText(String variable, String value) throws Exception {
        assertThat(launch(Map.of(variable, value), "topic", "list")).contains("charmap=UTF-8");
    }

    @Test
    void keepsTheLanguageOfMessages() throws Exception {
        assertThat(launch(Map.of("LANG", "de_DE.ISO-8859-1", "LC_CTYPE", "C"), "topic", "list"))
                .contains("charmap=UTF-8", "messages=de_DE.ISO-8859-1");
        assertThat(launch(Map.of("LC_ALL", "de_DE.ISO-8859-1"), "topic", "list"))
                .contains("charmap=UTF-8", "messages=de_DE.ISO-8859-1");
    }

    @ParameterizedTest
    @CsvSource({"1GB,1G", "4GiB,4G", "512m,512m", "2g,2g", "1073741824,1073741824"})
    void takesTheHeapWithTheUnitsOfOtherSizes(String typed, String option) throws Exception {
        assertThat(launch(Map.of("MILLRACE_HEAP", typed), "broker")).contains("-Xms" + option, "-Xmx" + option);
    }

    @ParameterizedTest
    @ValueSource(strings = {"much", "10", "1.5g", "0g", "999999999g"})
    void refusesAHeapThatJavaWouldNotTake(String typed) throws Exception {
        assertThat(launch(Map.of("MILLRACE_HEAP", typed), "broker"))
                .containsExactly("millrace: MILLRACE_HEAP is '" + typed
                        + "', which is not a valid heap size. Use a value such as 512m or 4g.");
    }

    @ParameterizedTest
    @CsvSource({
        "2, 2, '', true",
        "4, 2, '', true",
        "64, 2, '', true",
        "3, 3, '', false",
        "64, 64, '', false",
        "2, 2, service, false",
        "64, 64, trial, true"
    })
    void limitsOnlyTrialsToC1(String machineCpus, String containerCpus, String profile, boolean isLimited)
            throws Exception {
        List<String> options = launch(
                Map.of("MACHINE_CPUS", machineCpus, "CPUS", containerCpus, "MILLRACE_JVM_PROFILE", profile), "broker");
        assertThat(options).contains("io.millrace.broker.Main");
        assertThat(options.contains("-XX:TieredStopAtLevel=1")).isEqualTo(isLimited);
    }

    /** Brokers of earlier releases would also reject the variable, so it must not reach the JVM. */
    @Test
    void profilesDifferOnlyInTheCompiler() throws Exception {
        List<String> trial = new ArrayList<>(launch(Map.of("MILLRACE_JVM_PROFILE", "trial"), "broker"));
        trial.remove("-XX:TieredStopAtLevel=1");
        assertThat(launch(Map.of("MILLRACE_JVM_PROFILE", "service"), "broker"))
                .isEqualTo(trial)
                .contains("profile=");
    }

    @Test
    void putsTheUsersCompilerOptionLast() throws Exception {
        assertThat(launch(Map.of("MILLRACE_JAVA_OPTS", "-XX:TieredStopAtLevel=4"), "broker"))
                .filteredOn(option -> option.startsWith("-XX:TieredStopAtLevel="))
                .endsWith("-XX:TieredStopAtLevel=4");
    }

    @Test
    void rejectsAnUnknownProfile() throws Exception {
        assertThat(launch(Map.of("MILLRACE_JVM_PROFILE", "production"), "broker"))
                .containsExactly("millrace: MILLRACE_JVM_PROFILE is 'production', which is not a valid profile. Use"
                        + " service for a long-running broker, or trial for a short run on few CPUs.");
    }

    @Test
    void namesTheCollectorUnlessTheUserDoes() throws Exception {
        assertThat(launch(Map.of(), "broker")).contains("-XX:+UseParallelGC");
        assertThat(launch(Map.of("MILLRACE_HEAP", "1024MB"), "broker")).contains("-XX:+UseParallelGC");
        assertThat(launch(Map.of("MILLRACE_HEAP", "1025m"), "broker")).contains("-XX:+UseG1GC");
        assertThat(launch(Map.of("MILLRACE_JAVA_OPTS", "-XX:+UseZGC"), "broker"))
                .contains("-XX:+UseZGC")
                .doesNotContain("-XX:+UseG1GC", "-XX:+UseParallelGC");
    }
}
