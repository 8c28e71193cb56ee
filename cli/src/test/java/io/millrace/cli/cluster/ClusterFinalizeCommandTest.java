package io.millrace.cli.cluster;

import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatNoException;

import io.millrace.cli.command.CliException;
import io.millrace.client.admin.ClusterDescription;
import java.util.List;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ClusterFinalizeCommandTest {
    @Test
    void failsIfOnlySomeBrokersAreUpgraded() {
        assertThatExceptionOfType(CliException.class)
                .isThrownBy(() -> ClusterFinalizeCommand.checkComplete(brokers(5, 4, 4), 4))
                .withMessageContaining("the brokers [2, 3] support only formats 4");
    }

    @Test
    void succeedsIfNoBrokerSupportsNewerFormats() {
        assertThatNoException().isThrownBy(() -> {
            ClusterFinalizeCommand.checkComplete(brokers(4, 4, 4), 4);
            // A removed broker reports no formats.
            ClusterFinalizeCommand.checkComplete(brokers(5, 5, 0), 5);
        });
    }

    private static List<ClusterDescription.Broker> brokers(int... formats) {
        return IntStream.range(0, formats.length)
                .mapToObj(i ->
                        new ClusterDescription.Broker(i + 1, "a", 1, "", "active", true, "", formats[i], List.of(), ""))
                .toList();
    }
}
