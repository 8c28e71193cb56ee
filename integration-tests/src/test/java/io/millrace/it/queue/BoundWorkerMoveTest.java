package io.millrace.it.queue;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCall;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.testing.FullStage;
import io.millrace.v1.CreateQueueRequest;
import io.millrace.v1.MessageSettlement;
import io.millrace.v1.PublishRecord;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.QueueServiceGrpc;
import io.millrace.v1.QueueSettings;
import io.millrace.v1.SettleAs;
import io.millrace.v1.TopicDescription;
import io.millrace.v1.WorkRequest;
import io.millrace.v1.WorkResponse;
import java.nio.file.Path;
import java.time.Duration;
import java.util.function.Predicate;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** A bound worker keeps its message while the leadership of the partition returns to a restarted broker. */
@FullStage
@Timeout(240)
final class BoundWorkerMoveTest {
    private static final Duration PATIENCE = Duration.ofSeconds(60);

    private static final class Stream extends TestCall<WorkRequest, WorkResponse> {
        private long pings;

        Stream(TestBroker broker) {
            super(QueueServiceGrpc.newStub(broker.channel())::work);
            sendOnly(WorkRequest.newBuilder()
                    .setHello(WorkRequest.Hello.newBuilder().setQueue("q").setBound(true))
                    .build());
        }

        WorkResponse next(Predicate<WorkResponse> isWanted) {
            WorkResponse next = next();
            while (!isWanted.test(next)) {
                next = next();
            }
            return next;
        }

        /** Pings. Returns a renewal that arrives before the pong, or else an empty one. */
        WorkResponse.Renewed ping() {
            sendOnly(WorkRequest.newBuilder()
                    .setPing(WorkRequest.Ping.newBuilder().setNumber(++pings))
                    .build());
            return next(one -> one.hasRenewed() || one.getPong().getNumber() == pings)
                    .getRenewed();
        }

        WorkResponse.Settled settle(SettleAs how) {
            sendOnly(WorkRequest.newBuilder()
                    .setSettle(WorkRequest.Settle.newBuilder()
                            .addSettlements(MessageSettlement.newBuilder()
                                    .setSettleAs(how)
                                    .setAttempt(1)))
                    .build());
            return next(WorkResponse::hasSettled).getSettled();
        }
    }

    @Test
    void theNewLeaderRenewsAClaimedLease(@TempDir Path directory) {
        try (TestCluster cluster = TestCluster.start(directory, 3, "storage.shards=1")) {
            TopicDescription topic = cluster.createTopic(1, "t", 1);
            int preferred = cluster.leader(1, topic, 0);
            int other = preferred % 3 + 1;
            QueueServiceGrpc.newBlockingStub(cluster.broker(preferred).channel())
                    .createQueue(CreateQueueRequest.newBuilder()
                            .setQueue("q")
                            .setTopic("t")
                            .setSettings(QueueSettings.newBuilder().setLeaseMillis(12_000))
                            .build());
            var _ = cluster.broker(preferred)
                    .produce()
                    .publish(PublishRequest.newBuilder()
                            .setTopic("t")
                            .addRecords(PublishRecord.newBuilder().setValue(ByteString.copyFromUtf8("task")))
                            .build());
            cluster.stop(preferred);
            int interim = await().atMost(PATIENCE)
                    .until(() -> cluster.leader(other, topic, 0), id -> id > 0 && id != preferred);

            try (Stream first = new Stream(cluster.broker(interim))) {
                first.sendOnly(WorkRequest.newBuilder()
                        .setCredit(
                                WorkRequest.Credit.newBuilder().setMessages(1).setBytes(100))
                        .build());
                first.next(WorkResponse::hasDeliveries);
                var started = cluster.startLater(preferred);
                // The interim leader may keep the shard for a minute.
                await().atMost(PATIENCE.plusMinutes(1)).until(() -> {
                    first.ping();
                    return started.isDone() && cluster.leader(other, topic, 0) == preferred;
                });
                cluster.adopt(started.join());
                claimAndAck(cluster.broker(preferred));
            }
        }
    }

    private static void claimAndAck(TestBroker leader) {
        try (Stream second = new Stream(leader)) {
            await().atMost(PATIENCE)
                    .until(() -> !second.settle(SettleAs.EXTEND).getResults(0).hasError());
            assertThat(await().atMost(PATIENCE)
                            .until(second::ping, renewed -> renewed.getLeasesCount() > 0)
                            .getLeasesList())
                    .containsExactly(
                            WorkResponse.RenewedLease.newBuilder().setAttempt(1).build());
            assertThat(second.settle(SettleAs.ACK).getResults(0).hasError()).isFalse();
        }
    }
}
