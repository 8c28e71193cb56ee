package io.millrace.cli.cluster;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.ClientConfig;
import io.millrace.client.ClusterDescription;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.RetriableException;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Test;

final class ClusterChangeTest {
    private static ClusterDescription cluster(int leader, boolean responds) {
        return new ClusterDescription(
                "c",
                List.of(new ClusterDescription.Broker(1, "a", 1, "", "active", responds, "", 3)),
                List.of(new ClusterDescription.Shard(1, "data", leader, 1, 0, List.of())),
                List.of(),
                List.of(),
                "",
                1,
                3,
                null);
    }

    @Test
    void aBalancerThatDoesNotRespondIsNotDone() throws IOException {
        try (ServerSocket silent = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                MillraceClient client = Millrace.connect(ClientConfig.builder()
                        .bootstrap("127.0.0.1:" + silent.getLocalPort())
                        .requestTimeout(Duration.ofMillis(200))
                        .build())) {
            assertThatThrownBy(() -> new ClusterAddCommand().furtherWork(client))
                    .isInstanceOf(RetriableException.class);
        }
    }

    @Test
    void theAbsenceOfMovesCountsOnlyIfEveryLeaderHasResponded() {
        assertThat(ClusterChange.isWhole(cluster(1, true))).isTrue();
        assertThat(ClusterChange.isWhole(cluster(1, false))).isFalse();
        assertThat(ClusterChange.isWhole(cluster(-1, true))).isFalse();
    }
}
