package io.millrace.it.faults.testbed;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.io.Resources;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.it.cluster.ForkedBroker;
import io.millrace.testing.FullStage;
import io.netty.buffer.ByteBufAllocator;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;
import java.util.jar.Attributes;
import java.util.jar.JarEntry;
import java.util.jar.JarOutputStream;
import java.util.jar.Manifest;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Checks that the fault test's options and its check find a single leaked buffer in a real broker. */
@FullStage
final class BufferLeaksIT {
    /** A Java agent that leaks one buffer in the process of the broker. */
    public static final class Leak {
        private Leak() {}

        public static void premain(String options) {
            ByteBufAllocator.DEFAULT.directBuffer(1).writeByte(1);
        }
    }

    @Test
    void findsAPlantedLeak(@TempDir Path directory) throws IOException {
        String options = BufferLeaks.JAVA_OPTIONS + " -javaagent:" + writeAgent(directory);
        try (ForkedBroker broker = ForkedBroker.in(directory)
                        .environment(Map.of("MILLRACE_JAVA_OPTS", options))
                        .start();
                MillraceClient client = Millrace.connect(broker.bootstrap())) {
            assertThatThrownBy(() -> BufferLeaks.assertNone(broker, client.admin()::listTopics))
                    .hasMessageContaining("ByteBuf.release() was not called");
            assertThat(broker.log()).content().contains("Leak.premain");
        }
    }

    private static Path writeAgent(Path directory) throws IOException {
        Manifest manifest = new Manifest();
        Attributes attributes = manifest.getMainAttributes();
        attributes.put(Attributes.Name.MANIFEST_VERSION, "1.0");
        attributes.putValue("Premain-Class", Leak.class.getName());
        Path agent = directory.resolve("agent.jar");
        String file = Leak.class.getName().replace('.', '/') + ".class";
        try (JarOutputStream jar = new JarOutputStream(Files.newOutputStream(agent), manifest)) {
            jar.putNextEntry(new JarEntry(file));
            jar.write(Resources.toByteArray(Resources.getResource(file)));
        }
        return agent;
    }
}
