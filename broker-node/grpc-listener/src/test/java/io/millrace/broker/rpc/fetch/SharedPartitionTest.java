package io.millrace.broker.rpc.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.member.AssignedPartition;
import io.millrace.member.PartitionId;
import io.millrace.member.Progress;
import io.millrace.v1.Horizon;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;

final class SharedPartitionTest {
    private static final long DAY_NANOS = TimeUnit.DAYS.toNanos(1);

    @Test
    void aRevokedPartitionWaitsForItsCommitUnlessATimeoutIsSet() {
        SharedPartition partition = new SharedPartition(
                new AssignedPartition(new PartitionId("t", 0), ByteString.EMPTY, 1, false),
                Progress.at(0),
                Horizon.getDefaultInstance());
        partition.reader().readUpTo(10, 0);
        partition.sent(10, 7, 0);
        partition.revoke(0);

        assertThat(partition.mayRelease(DAY_NANOS, 0)).isFalse();
        assertThat(partition.mayRelease(DAY_NANOS - 1, DAY_NANOS)).isFalse();
        assertThat(partition.mayRelease(DAY_NANOS, DAY_NANOS)).isTrue();
        assertThat(partition.committed(10)).isEqualTo(7);
        assertThat(partition.mayRelease(1, 0)).isTrue();
    }
}
