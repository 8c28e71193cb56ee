package io.millrace.it.membership;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.cluster.Peer;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.testing.FreePorts;
import io.millrace.testing.FullStage;
import java.nio.file.Path;
import java.util.List;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A broker starts with the ID of one that runs. */
@FullStage
final class DuplicateIdTest {
    @TempDir
    Path directory;

    @Test
    void aNewDirectoryWithTheIdOfTheMetadataLeaderIsRefused() {
        try (TestCluster cluster = TestCluster.start(directory, 3)) {
            int leader = cluster.describe(1).getShards(0).getLeader();
            Peer seed =
                    Objects.requireNonNull(cluster.broker(leader % 3 + 1).broker.peer());
            List<Integer> ports = FreePorts.take(3);
            String[] settings = {
                "cluster.broker-id=" + leader,
                "cluster.seeds=" + seed.address(),
                "cluster.port=" + ports.get(0),
                "cluster.raft-port=" + ports.get(1),
                "cluster.payload-port=" + ports.get(2)
            };

            // At its second start, the directory belongs to the cluster already.
            for (int start = 0; start < 2; start++) {
                assertThatThrownBy(() -> TestBroker.start(directory.resolve("twin"), settings)
                                .close())
                        .isInstanceOfSatisfying(
                                FaultException.class,
                                e -> assertThat(e.fault().code()).isEqualTo(ErrorCode.BROKER_ID_IN_USE))
                        .hasMessageContaining("with a different data directory");
            }
        }
    }
}
