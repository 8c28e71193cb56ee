package io.millrace.amqp;

import static org.awaitility.Awaitility.await;

import com.google.common.collect.Lists;
import io.millrace.testing.FreePorts;
import io.millrace.testing.Prerequisites;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** A RabbitMQ node with its own port mapper and cookie. All its ports are on loopback. */
final class RabbitServer implements AutoCloseable {
    private static final Path HOME =
            Path.of("../target/rabbitmq-4").toAbsolutePath().normalize();

    private final List<Integer> ports = FreePorts.take(4);
    private final int amqpPort = ports.get(0);
    private final int httpPort = ports.get(1);
    private final int mapperPort = ports.get(2);
    private final int distributionPort = ports.get(3);
    private final List<Process> processes = new ArrayList<>();

    void start(Path directory) throws IOException {
        Prerequisites.require(Files.isDirectory(HOME), "RabbitMQ is not installed; run .ci/install nightly");
        Files.writeString(directory.resolve("plugins"), "[rabbitmq_management].");
        Files.writeString(directory.resolve("rabbitmq.conf"), """
                listeners.tcp.1 = 127.0.0.1:%s
                management.tcp.ip = 127.0.0.1
                management.tcp.port = %s
                distribution.listener.interface = 127.0.0.1
                collect_statistics_interval = 200
                """.formatted(amqpPort, httpPort));
        launch(directory, "bin/epmd", mapperPort);
        launch(directory, "lib/rabbitmq/sbin/rabbitmq-server", amqpPort);
        awaitPort(httpPort);
    }

    private void launch(Path directory, String program, int port) throws IOException {
        ProcessBuilder builder = new ProcessBuilder(HOME.resolve(program).toString())
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(directory
                        .resolve(Path.of(program).getFileName() + ".log")
                        .toFile());
        Map<String, String> variables = builder.environment();
        variables.keySet().retainAll(Set.of("PATH"));
        variables.put("PATH", HOME.resolve("bin") + ":" + variables.get("PATH"));
        variables.put("LANG", "C.UTF-8");
        variables.put("HOME", directory.toString());
        variables.put("ERL_EPMD_ADDRESS", "127.0.0.1");
        variables.put("ERL_EPMD_PORT", Integer.toString(mapperPort));
        variables.put("RABBITMQ_CONF_ENV_FILE", "/dev/null");
        variables.put("RABBITMQ_NODENAME", "reference@localhost");
        variables.put("RABBITMQ_DIST_PORT", Integer.toString(distributionPort));
        variables.put("RABBITMQ_MNESIA_BASE", directory.resolve("data").toString());
        variables.put("RABBITMQ_LOG_BASE", directory.toString());
        variables.put("RABBITMQ_CONFIG_FILE", directory.resolve("rabbitmq.conf").toString());
        variables.put(
                "RABBITMQ_ENABLED_PLUGINS_FILE", directory.resolve("plugins").toString());
        variables.put(
                "RABBITMQ_SERVER_ADDITIONAL_ERL_ARGS",
                "-kernel inet_dist_use_interface {127,0,0,1} -rabbit quorum_tick_interval 200");
        processes.add(builder.start());
        awaitPort(port);
    }

    private void awaitPort(int port) {
        await().atMost(Duration.ofMinutes(3))
                .failFast(() -> !processes.stream().allMatch(Process::isAlive))
                .ignoreExceptionsInstanceOf(IOException.class)
                .untilAsserted(() -> new Socket(InetAddress.getLoopbackAddress(), port).close());
    }

    int amqpPort() {
        return amqpPort;
    }

    int httpPort() {
        return httpPort;
    }

    @Override
    public void close() {
        for (Process process : Lists.reverse(processes)) {
            process.descendants().forEach(ProcessHandle::destroyForcibly);
            process.destroyForcibly().onExit().orTimeout(1, TimeUnit.MINUTES).join();
        }
    }
}
