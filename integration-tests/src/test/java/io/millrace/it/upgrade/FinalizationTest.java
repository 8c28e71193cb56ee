package io.millrace.it.upgrade;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.tuple;
import static org.awaitility.Awaitility.await;

import io.grpc.StatusRuntimeException;
import io.millrace.broker.fixture.Failures;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.metadata.NewerRelease;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.replica.MetadataReplica;
import io.millrace.broker.ops.BuildVersion;
import io.millrace.error.ErrorCode;
import io.millrace.it.faults.testbed.Waits;
import io.millrace.testing.FullStage;
import io.millrace.v1.AdminServiceGrpc.AdminServiceBlockingStub;
import io.millrace.v1.BrokerDescription;
import io.millrace.v1.DescribeClusterRequest;
import io.millrace.v1.DescribeClusterResponse;
import io.millrace.v1.FinalizeFormatsRequest;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** The end of an upgrade: newer formats, and no brokers any more that do not know them. */
@FullStage
@Timeout(180)
final class FinalizationTest {
    @TempDir
    private Path directory;

    @Test
    void aBrokerThatDoesNotKnowTheFormatsIsNotTakenBack() {
        try (TestCluster cluster = TestCluster.start(directory, 3)) {
            DescribeClusterResponse seen = whileSlow(cluster.broker(3), () -> cluster.describe(2));
            assertThat(seen.getFormats()).isEqualTo(Formats.NEWEST);
            assertThat(seen.getBrokersList())
                    .extracting(BrokerDescription::getVersion, BrokerDescription::getFormats)
                    .containsOnly(tuple(BuildVersion.text(), Formats.NEWEST));
            int formats =
                    whileSlow(cluster.broker(3), () -> finish(cluster.broker(2).admin()));
            assertThat(formats).as("nothing to do").isEqualTo(Formats.NEWEST);

            int leader = seen.getShards(0).getLeader();
            int other = leader % 3 + 1;
            raise(cluster.broker(leader), Formats.NEWEST + 1); // as one of a newer release does
            await("the others know").until(() -> cluster.describe(other).getFormats() == Formats.NEWEST + 1);
            cluster.stop(other);
            assertThat(Failures.refusal(cluster.startLater(other))).isEqualTo(ErrorCode.NEWER_FORMAT);
        }
    }

    @Test
    void aStandaloneBrokerBeginsWithTheNewestFormats() {
        try (TestBroker broker = TestBroker.start(directory)) {
            assertThat(broker.admin()
                            .describeCluster(DescribeClusterRequest.getDefaultInstance())
                            .getFormats())
                    .isEqualTo(Formats.NEWEST);
        }
    }

    @Test
    void whoDoesNotAnswerHoldsItUp() {
        try (TestCluster cluster = TestCluster.start(directory, 3)) {
            cluster.stop(3);
            assertThatExceptionOfType(StatusRuntimeException.class)
                    .isThrownBy(() -> finish(cluster.broker(1).admin().withDeadlineAfter(6, TimeUnit.SECONDS)))
                    .withMessageContaining("Broker 3 is not responding");
        }
    }

    /** Makes a request while a broker needs 2 s for its status, which includes the state of its disk. */
    private static <T> T whileSlow(TestBroker slow, Supplier<T> request) {
        CompletableFuture<T> response;
        synchronized (slow.internals().replicas().disk()) {
            response = CompletableFuture.supplyAsync(request, task -> new Thread(task).start());
            Waits.pause(2_000);
        }
        return response.join();
    }

    private static int finish(AdminServiceBlockingStub admin) {
        return admin.finalizeFormats(FinalizeFormatsRequest.getDefaultInstance())
                .getFormats();
    }

    private static void raise(TestBroker broker, int formats) {
        MetadataReplica metadata =
                Objects.requireNonNull(broker.internals().shards().metadata());
        NewerRelease.raiseFormats(metadata, formats);
    }
}
