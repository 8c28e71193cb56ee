package io.millrace.broker.fetch;

import static java.util.concurrent.TimeUnit.SECONDS;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.replication.state.PartitionId;
import java.util.UUID;
import org.junit.jupiter.api.Test;

final class RedirectsTest {
    @Test
    void thePauseBeginsWhenTheClientReturns() {
        PartitionId partition = new PartitionId(new UUID(1, 1), 0);
        Redirects redirects = new Redirects();
        assertThat(redirects.onRead(partition, 0)).isTrue();
        redirects.add(partition, 0);

        assertThat(redirects.onRead(partition, SECONDS.toNanos(300))).isFalse();
        assertThat(redirects.onRead(partition, SECONDS.toNanos(309))).isFalse();
        assertThat(redirects.onRead(partition, SECONDS.toNanos(310))).isTrue();
    }
}
