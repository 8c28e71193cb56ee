package io.millrace.it.deploy;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.fail;

import io.millrace.broker.command.BrokerCommand;
import io.millrace.broker.config.ConfigLoader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import picocli.CommandLine;

/** The files of {@code deploy/} that start brokers name options and settings that there are. */
class PackagesTest {
    private static final Path DEPLOY = Path.of("..", "deploy");
    private static final Pattern VARIABLE = Pattern.compile("\\bMILLRACE_[A-Z_]+\\b");
    private static final Pattern SETTING = Pattern.compile("(?:^|[(\"])([a-z]+(?:\\.[a-z-]+)+)(?:=|: )");
    private static final String CONTAINER = "chart/templates/_broker.tpl";
    private static final Pattern OPTION = Pattern.compile("(?<= )--[a-z-]+");

    private static Set<String> found(Pattern pattern, int group, String... files) throws IOException {
        Set<String> found = new TreeSet<>();
        for (String file : files) {
            try (Stream<String> lines = Files.lines(DEPLOY.resolve(file))) {
                for (String line : lines.toList()) {
                    Matcher matcher = pattern.matcher(line);
                    while (matcher.find()) {
                        found.add(matcher.group(group));
                    }
                }
            }
        }
        assertThat(found).isNotEmpty();
        return found;
    }

    @Test
    void variablesAreSettings() throws IOException {
        Set<String> variables = found(
                VARIABLE,
                0,
                "docker/Dockerfile",
                "docker/compose.yaml",
                "systemd/environment",
                "systemd/millrace.service",
                CONTAINER,
                "chart/files/start.sh");
        // Throws where one is unknown.
        new ConfigLoader(2, 1 << 30)
                .environment(variables.stream().collect(Collectors.toMap(name -> name, name -> "any")));
        assertThat(variables).contains("MILLRACE_CLUSTER_SEEDS", "MILLRACE_HEAP");
    }

    @Test
    void settingsOfTheChartExist() throws IOException {
        Set<String> settings = found(SETTING, 1, CONTAINER, "chart/files/start.sh");
        assertThat(settings)
                .contains("cluster.seeds", "cluster.advertised-host", "listen.advertised-host", "cluster.broker-id");
        ConfigLoader loader = new ConfigLoader(2, 1 << 30);
        settings.forEach(key -> loader.set(key, "any"));
    }

    @Test
    void optionsOfTheServiceExist() throws IOException {
        CommandLine broker = new CommandLine(new BrokerCommand(() -> fail("not run"), config -> fail("not run")));
        assertThat(found(OPTION, 0, "systemd/millrace.service"))
                .allSatisfy(option ->
                        assertThat(broker.getCommandSpec().findOption(option)).isNotNull());
    }

    @Test
    void portsAreTheDefaults() throws IOException {
        Map<String, List<String>> exposed = Map.of(
                "docker/Dockerfile", List.of("EXPOSE 7070 7071 7072 7073 7074"),
                "chart/templates/_ports.tpl", List.of("grpc: 7070", "http: 7071", "cluster: 7072"));
        String defaults = Files.readString(DEPLOY.resolve("conf/millrace.yaml"));
        assertThat(defaults)
                .contains("#listen.port: 7070\n", "#http.port: 7071\n", "#cluster.port: 7072\n")
                .contains("#cluster.raft-port: 7073\n", "#cluster.payload-port: 7074\n");
        for (Map.Entry<String, List<String>> each : exposed.entrySet()) {
            assertThat(DEPLOY.resolve(each.getKey())).content().contains(each.getValue());
        }
    }

    @Test
    void bothShadedJarsHaveTheNoticesOfTheirLibraries() throws IOException {
        assertThat(Files.readAllLines(DEPLOY.resolve("maven/pom.xml")))
                .filteredOn(line -> line.contains("<resource>META-INF/NOTICE</resource>"))
                .hasSize(2);
        assertThat(DEPLOY.resolve("maven/NOTICE")).content().contains("The gRPC Authors", "The Netty Project");
    }
}
