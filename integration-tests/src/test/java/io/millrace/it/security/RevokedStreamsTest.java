package io.millrace.it.security;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Status;
import io.millrace.broker.access.TokenText;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.broker.fixture.TestCall;
import io.millrace.testing.FullStage;
import io.millrace.v1.AccessOperation;
import io.millrace.v1.AccessResourceKind;
import io.millrace.v1.AccessRule;
import io.millrace.v1.AdminServiceGrpc;
import io.millrace.v1.ChangeRulesRequest;
import io.millrace.v1.CreateQueueRequest;
import io.millrace.v1.CreateTopicRequest;
import io.millrace.v1.GroupServiceGrpc;
import io.millrace.v1.JoinRequest;
import io.millrace.v1.JoinResponse;
import io.millrace.v1.ProduceServiceGrpc;
import io.millrace.v1.PublishRecord;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.QueueServiceGrpc;
import io.millrace.v1.RevokeTokenRequest;
import io.millrace.v1.WorkRequest;
import io.millrace.v1.WorkResponse;
import java.io.IOException;
import java.nio.file.Path;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Members and workers whose user may not read any more: others get their partitions and messages. */
@FullStage
final class RevokedStreamsTest {
    private static final int SESSION_MILLIS = 600_000;

    @TempDir
    static Path directory;

    private static SecuredBroker secured;

    @BeforeAll
    static void start() throws Exception {
        secured = new SecuredBroker(directory);
        var _ = SecuredBroker.with(secured.adminToken(), AdminServiceGrpc.newBlockingStub(secured.channel))
                .createTopic(CreateTopicRequest.newBuilder()
                        .setName("orders")
                        .setPartitions(2)
                        .build());
    }

    @AfterAll
    static void stop() {
        secured.close();
    }

    private static TestCall<JoinRequest, JoinResponse> member(String token, String group) {
        var stub = GroupServiceGrpc.newStub(secured.channel).withCallCredentials(SecuredBroker.bearer(token));
        TestCall<JoinRequest, JoinResponse> call = new TestCall<>(stub::join);
        assertThat(call.send(JoinRequest.newBuilder()
                                .setHello(JoinRequest.Hello.newBuilder()
                                        .setGroup(group)
                                        .addTopics("orders")
                                        .setSessionTimeoutMillis(SESSION_MILLIS))
                                .build())
                        .hasWelcome())
                .isTrue();
        return call;
    }

    private interface Revocation {
        void run() throws IOException;
    }

    /** The second member waits for the partitions of the first one, which does not release them. */
    private static void takesOver(String token, String group, Revocation revocation) throws Exception {
        try (var revoked = member(token, group)) {
            assertThat(revoked.next().getAssign().getPartitionsCount()).isEqualTo(2);
            try (var heir = member(secured.adminToken(), group)) {
                assertThat(revoked.next().hasRevoke()).isTrue();
                revocation.run();
                long begin = System.nanoTime();
                int count = 0;
                while (count < 2) {
                    count += heir.next().getAssign().getPartitionsCount();
                }
                System.out.println("revoked member of a group: its partitions moved after "
                        + TimeUnit.NANOSECONDS.toMillis(System.nanoTime() - begin) + " ms");
            }
        }
    }

    private static void allow(String user, AccessResourceKind kind, String name) throws IOException {
        secured.allow(user, AccessOperation.ACCESS_READ, kind, name);
    }

    private static void removeRule(String user, AccessResourceKind kind, String name) throws IOException {
        var _ = secured.access(secured.adminToken())
                .changeRules(ChangeRulesRequest.newBuilder()
                        .addRemove(AccessRule.newBuilder()
                                .setSubject("user:" + user)
                                .setOperation(AccessOperation.ACCESS_READ)
                                .setKind(kind)
                                .setName(name))
                        .build());
    }

    @Test
    void aMemberLeavesWithItsLogin() throws Exception {
        String token = secured.user("eve");
        allow("eve", AccessResourceKind.ACCESS_TOPIC, "orders");
        allow("eve", AccessResourceKind.ACCESS_GROUP, "of-eve");
        takesOver(token, "of-eve", () -> {
            String id = Objects.requireNonNull(TokenText.parse(token)).id();
            var _ = secured.access(secured.adminToken())
                    .revokeToken(RevokeTokenRequest.newBuilder().setId(id).build());
        });
    }

    @Test
    void aMemberLeavesWithItsRule() throws Exception {
        String token = secured.user("bob");
        allow("bob", AccessResourceKind.ACCESS_TOPIC, "orders");
        allow("bob", AccessResourceKind.ACCESS_GROUP, "of-bob");
        takesOver(token, "of-bob", () -> removeRule("bob", AccessResourceKind.ACCESS_TOPIC, "orders"));
    }

    private static TestCall<WorkRequest, WorkResponse> worker(String token) {
        var stub = QueueServiceGrpc.newStub(secured.channel).withCallCredentials(SecuredBroker.bearer(token));
        TestCall<WorkRequest, WorkResponse> call = new TestCall<>(stub::work);
        assertThat(call.send(WorkRequest.newBuilder()
                                .setHello(WorkRequest.Hello.newBuilder().setQueue("jobs"))
                                .build())
                        .hasWelcome())
                .isTrue();
        call.sendOnly(WorkRequest.newBuilder()
                .setCredit(WorkRequest.Credit.newBuilder().setMessages(10).setBytes(1 << 20))
                .build());
        return call;
    }

    /** Awaits messages. There may be other responses before them. */
    private static void await(TestCall<WorkRequest, WorkResponse> worker, int messages) {
        int count = 0;
        while (count < messages) {
            count += worker.next().getDeliveries().getMessagesCount();
        }
    }

    private static void publish(String value) throws IOException {
        var _ = SecuredBroker.with(secured.adminToken(), ProduceServiceGrpc.newBlockingStub(secured.channel))
                .publish(PublishRequest.newBuilder()
                        .setTopic("orders")
                        .addRecords(PublishRecord.newBuilder().setValue(ByteString.copyFromUtf8(value)))
                        .build());
    }

    /** The worker has credit, and sends nothing. */
    @Test
    void aWorkerGetsNothingWithoutItsRule() throws Exception {
        var _ = SecuredBroker.with(secured.adminToken(), QueueServiceGrpc.newBlockingStub(secured.channel))
                .createQueue(CreateQueueRequest.newBuilder()
                        .setQueue("jobs")
                        .setTopic("orders")
                        .build());
        String token = secured.user("cid");
        allow("cid", AccessResourceKind.ACCESS_QUEUE, "jobs");
        try (var revoked = worker(token)) {
            publish("first");
            await(revoked, 1);
            removeRule("cid", AccessResourceKind.ACCESS_QUEUE, "jobs");
            publish("second");
            assertThat(revoked.failure().getStatus().getCode()).isEqualTo(Status.Code.PERMISSION_DENIED);
            assertThat(revoked.waiting()).isZero();
            try (var heir = worker(secured.adminToken())) {
                await(heir, 2);
            }
        }
    }
}
