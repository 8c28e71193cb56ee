package io.millrace.cli.command;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.cli.FakeTerminal;
import io.millrace.testing.FreePorts;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import org.junit.jupiter.api.Test;

class UnreachableNoticeTest {
    private final FakeTerminal fake = new FakeTerminal();
    private final String closed = "127.0.0.1:" + FreePorts.take(1).getFirst();

    @Test
    void namesTheBrokersIfNoneAcceptsConnections() {
        new UnreachableNotice(fake.plain(), closed).check();
        assertThat(fake.err()).contains("no broker accepts connections at " + closed);
    }

    @Test
    void isSilentIfOneBrokerAcceptsConnections() throws IOException {
        try (ServerSocket open = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            new UnreachableNotice(fake.plain(), closed + ", 127.0.0.1:" + open.getLocalPort()).check();
        }
        assertThat(fake.err()).isEmpty();
    }
}
