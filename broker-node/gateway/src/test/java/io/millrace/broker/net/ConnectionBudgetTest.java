package io.millrace.broker.net;

import static org.assertj.core.api.Assertions.assertThat;

import io.netty.channel.Channel;
import io.netty.channel.embedded.EmbeddedChannel;
import java.net.InetAddress;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ConnectionBudgetTest {
    private final List<Channel> accepted = new ArrayList<>();
    private long ownFiles = 128;
    private final ConnectionBudget budget = new ConnectionBudget(1_024, this::openFiles);
    private final ConnectionLimit kafka =
            new ConnectionLimit("Kafka", 10_000, 0, budget, new Refusals(1, InstantSource.system()), () -> 0);
    private final ConnectionLimit http =
            new ConnectionLimit("HTTP", 10_000, 0, budget, new Refusals(1, InstantSource.system()), () -> 0);

    private long openFiles() {
        return ownFiles + accepted.stream().filter(Channel::isOpen).count();
    }

    private void connect(ConnectionLimit port, int count) {
        for (int i = 0; i < count; i++) {
            Channel connection = new EmbeddedChannel();
            if (port.add(connection, InetAddress.getLoopbackAddress())) {
                accepted.add(connection);
            }
        }
    }

    @Test
    void aLeakAtOnePortLeavesFilesForStorageAndOtherPorts() {
        connect(kafka, 1_200);
        connect(http, 100);
        assertThat(kafka.open()).isEqualTo(806);
        assertThat(kafka.refused()).isEqualTo(394);
        assertThat(http.open()).isEqualTo(26);
        assertThat(openFiles()).isEqualTo(1_024 - 64);
    }

    @Test
    void probesBorrowHalfOfTheReserveAndReplaceTheOldest() {
        http.acceptProbes();
        connect(kafka, 1_200);
        connect(http, 100);
        assertThat(http.open()).isEqualTo(26);
        assertThat(http.refused()).isEqualTo(100 - 26 - 32);
        assertThat(openFiles()).isEqualTo(1_024 - 32);
        assertThat(accepted.subList(accepted.size() - 32, accepted.size()))
                .allMatch(Channel::isOpen)
                .allMatch(ConnectionLimit::isProbeOnly);
    }

    @Test
    void aSlowProbeOutlastsTheConnectionsOfAnotherAddress() throws Exception {
        http.acceptProbes();
        connect(kafka, 1_200);
        connect(http, 100);
        Channel probe = new EmbeddedChannel();
        assertThat(http.add(probe, InetAddress.getByName("127.0.0.2"))).isTrue();
        connect(http, 1_000);
        assertThat(probe.isOpen()).isTrue();
        assertThat(http.probes()).isEqualTo(32);
    }

    @Test
    void probesGiveWayToStorageBeforeClientsDo() {
        http.acceptProbes();
        connect(kafka, 1_200);
        connect(http, 100);
        ownFiles += 20;
        budget.check();
        assertThat(openFiles()).isEqualTo(1_024 - 32);
        assertThat(kafka.open()).isEqualTo(806);
        assertThat(http.open()).isEqualTo(26);
    }

    @Test
    void aClosedConnectionMakesRoom() {
        connect(kafka, 1_200);
        var _ = accepted.get(0).close();
        connect(kafka, 2);
        assertThat(kafka.open()).isEqualTo(806);
    }

    @Test
    void theNewestConnectionsGiveWayToStorage() {
        connect(kafka, 1_200);
        ownFiles += 80;
        budget.check();
        assertThat(openFiles()).isEqualTo(1_024 - 32);
        assertThat(accepted.get(0).isOpen()).isTrue();
        assertThat(accepted.get(accepted.size() - 1).isOpen()).isFalse();
        assertThat(budget.limit()).isEqualTo(1_024 - 64 - 208);
    }
}
