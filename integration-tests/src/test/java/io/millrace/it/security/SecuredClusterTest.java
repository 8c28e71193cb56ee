package io.millrace.it.security;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.grpc.Grpc;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.AbstractStub;
import io.grpc.stub.MetadataUtils;
import io.millrace.broker.fixture.PreferredLeaders;
import io.millrace.broker.fixture.Reassigner;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCall;
import io.millrace.broker.fixture.TestCertificates;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.testing.FreePorts;
import io.millrace.testing.FullStage;
import io.millrace.v1.AccessOperation;
import io.millrace.v1.AccessResourceKind;
import io.millrace.v1.AccessRule;
import io.millrace.v1.AccessServiceGrpc;
import io.millrace.v1.AdminServiceGrpc;
import io.millrace.v1.AlterQuotasRequest;
import io.millrace.v1.AlterUserRequest;
import io.millrace.v1.ChangeRulesRequest;
import io.millrace.v1.CreateNamespaceRequest;
import io.millrace.v1.CreateQueueRequest;
import io.millrace.v1.CreateTokenRequest;
import io.millrace.v1.CreateTopicRequest;
import io.millrace.v1.CreateUserRequest;
import io.millrace.v1.ErrorCode;
import io.millrace.v1.FetchPart;
import io.millrace.v1.FetchRequest;
import io.millrace.v1.FetchResponse;
import io.millrace.v1.FetchResult;
import io.millrace.v1.FetchServiceGrpc;
import io.millrace.v1.GroupServiceGrpc;
import io.millrace.v1.ListGroupsRequest;
import io.millrace.v1.ListOffsetsRequest;
import io.millrace.v1.ListQuotasRequest;
import io.millrace.v1.NamespaceServiceGrpc;
import io.millrace.v1.OffsetAnswer;
import io.millrace.v1.OffsetQuery;
import io.millrace.v1.ProduceServiceGrpc;
import io.millrace.v1.PublishRecord;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.PublishResult;
import io.millrace.v1.QueueServiceGrpc;
import io.millrace.v1.QuotaEntity;
import io.millrace.v1.QuotaLimit;
import io.millrace.v1.QuotaServiceGrpc;
import io.millrace.v1.StartPoint;
import io.millrace.v1.SubscribeRequest;
import io.millrace.v1.WorkRequest;
import io.millrace.v1.WorkResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A client that reaches one broker of a secured cluster: the other brokers know its user, too. */
@FullStage
final class SecuredClusterTest {
    private static final int PARTITIONS = 6;

    @TempDir
    Path directory;

    private static <S extends AbstractStub<S>> S forwarded(String token, S stub) {
        Metadata headers = new Metadata();
        headers.put(Metadata.Key.of("millrace-forward", Metadata.ASCII_STRING_MARSHALLER), "true");
        return stub.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(headers))
                .withCallCredentials(SecuredBroker.bearer(token))
                .withDeadlineAfter(30, TimeUnit.SECONDS);
    }

    private static String token(AccessServiceGrpc.AccessServiceBlockingStub admin, String user, boolean isAdmin) {
        var _ = admin.createUser(CreateUserRequest.newBuilder()
                .setName(user)
                .setAdministrator(isAdmin)
                .build());
        return admin.createToken(CreateTokenRequest.newBuilder().setUser(user).build())
                .getText();
    }

    private static PublishRequest records() {
        PublishRequest.Builder request = PublishRequest.newBuilder().setTopic("orders");
        for (int partition = 0; partition < PARTITIONS; partition++) {
            request.addRecords(
                    PublishRecord.newBuilder().setPartition(partition).setValue(ByteString.copyFromUtf8("v")));
        }
        return request.build();
    }

    @Test
    void forwardedCallsHaveTheRightsOfTheirUser() throws Exception {
        TestCertificates certificates = new TestCertificates();
        for (int id = 1; id <= 3; id++) {
            certificates.broker(directory.resolve("broker-" + id + "/tls"), id);
        }
        try (TestCluster cluster =
                TestCluster.start(directory, 3, "security=on", "cluster.follower-reads=true", "cluster.rack=a")) {
            ManagedChannel channel = Grpc.newChannelBuilder(
                            "localhost:" + cluster.broker(1).broker.grpcPort(),
                            TlsChannelCredentials.newBuilder()
                                    .trustManager(directory
                                            .resolve("broker-1/tls/ca.pem")
                                            .toFile())
                                    .build())
                    .build();
            try {
                check(cluster, channel);
            } finally {
                channel.shutdownNow();
            }
        }
    }

    /** After a crash, a broker's metadata can lack all users until it reaches a majority. */
    @Test
    void onlyABrokerWithAMajoritySaysThatNoUsersExist() throws Exception {
        TestCertificates certificates = new TestCertificates();
        for (int id = 1; id <= 3; id++) {
            certificates.broker(directory.resolve("broker-" + id + "/tls"), id);
        }
        try (TestCluster cluster = TestCluster.start(directory, 3, "security=on")) {
            assertThat(cluster.broker(1).broker.firstLogin()).contains("No users exist yet");
            cluster.stopAll();

            cluster.adopt(cluster.startLater(1).get(90, TimeUnit.SECONDS));

            assertThat(cluster.broker(1).broker.firstLogin()).isNull();
        }
    }

    /** Consumers and workers end at UNAUTHENTICATED, so a broker must not say it before it has the newest tokens. */
    @Test
    void aStartingBrokerLetsAnUnknownLoginRetry() throws Exception {
        TestCertificates certificates = new TestCertificates();
        for (int id = 1; id <= 3; id++) {
            certificates.broker(directory.resolve("broker-" + id + "/tls"), id);
        }
        int port = FreePorts.take(1).get(0);
        ManagedChannel channel = Grpc.newChannelBuilder(
                        "localhost:" + port,
                        TlsChannelCredentials.newBuilder()
                                .trustManager(
                                        directory.resolve("broker-1/tls/ca.pem").toFile())
                                .build())
                .build();
        try (TestCluster cluster = TestCluster.start(directory, 3, "security=on")) {
            cluster.stopAll();
            CompletableFuture<TestBroker> first = cluster.startLater(1, "listen.port=" + port);
            awaitRefusal(channel, "UNAVAILABLE: The broker cannot verify");
            cluster.start(2);
            cluster.adopt(first.get(60, TimeUnit.SECONDS));
            awaitRefusal(channel, "UNAUTHENTICATED");
        } finally {
            channel.shutdownNow();
        }
    }

    private static void awaitRefusal(ManagedChannel channel, String start) {
        await().atMost(Duration.ofSeconds(25)).untilAsserted(() -> {
            channel.resetConnectBackoff();
            assertThatThrownBy(() -> forwarded("unknown", GroupServiceGrpc.newBlockingStub(channel))
                            .listGroups(ListGroupsRequest.getDefaultInstance()))
                    .hasMessageStartingWith(start);
        });
    }

    private void check(TestCluster cluster, ManagedChannel channel) throws Exception {
        Properties file = new Properties();
        try (var reader = Files.newBufferedReader(directory.resolve("broker-1/admin.token"))) {
            file.load(reader);
        }
        var local = AccessServiceGrpc.newBlockingStub(channel)
                .withCallCredentials(SecuredBroker.bearer(file.getProperty("token")));
        String ann = token(local, "ann", true);
        String bob = token(local, "bob", false);
        var _ = forwarded(ann, AdminServiceGrpc.newBlockingStub(channel))
                .createTopic(CreateTopicRequest.newBuilder()
                        .setName("orders")
                        .setPartitions(PARTITIONS)
                        .build());
        await().atMost(Duration.ofSeconds(30))
                .untilAsserted(() -> assertThat(forwarded(ann, ProduceServiceGrpc.newBlockingStub(channel))
                                .publish(records())
                                .getResultsList())
                        .noneMatch(PublishResult::hasError));
        ListOffsetsRequest.Builder offsets = ListOffsetsRequest.newBuilder();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            offsets.addQueries(OffsetQuery.newBuilder().setTopic("orders").setPartition(partition));
        }
        assertThat(forwarded(bob, FetchServiceGrpc.newBlockingStub(channel))
                        .listOffsets(offsets.build())
                        .getAnswersList())
                .as("without a right, at every leader")
                .allMatch(answer -> answer.getError().getCode() == ErrorCode.NOT_AUTHORIZED);
        var _ = local.changeRules(ChangeRulesRequest.newBuilder()
                .addAdd(AccessRule.newBuilder()
                        .setSubject("user:bob")
                        .setKind(AccessResourceKind.ACCESS_TOPIC)
                        .setName("orders")
                        .setOperation(AccessOperation.ACCESS_READ))
                .build());
        await().atMost(Duration.ofSeconds(10))
                .untilAsserted(() -> assertThat(forwarded(bob, FetchServiceGrpc.newBlockingStub(channel))
                                .listOffsets(offsets.build())
                                .getAnswersList())
                        .noneMatch(OffsetAnswer::hasError));
        var records = forwarded(bob, FetchServiceGrpc.newBlockingStub(channel))
                .subscribe(SubscribeRequest.newBuilder()
                        .setTopic("orders")
                        .setFrom(StartPoint.newBuilder().setStart(true))
                        .build());
        int read = 0;
        while (read < PARTITIONS) {
            read += records.next().getRecordsCount();
        }
        assertThat(forwarded(bob, GroupServiceGrpc.newBlockingStub(channel))
                        .listGroups(ListGroupsRequest.getDefaultInstance())
                        .getProblemsList())
                .isEmpty();
        checkWorkers(channel, ann, bob);
        checkNamespaces(channel, ann, bob);
        checkFollower(cluster, channel, ann, token(local, "eve", false));
    }

    /** Bob moves to a namespace with its own topic "orders". His calls name no namespace. */
    private static void checkNamespaces(ManagedChannel channel, String ann, String bob) {
        var _ = forwarded(ann, NamespaceServiceGrpc.newBlockingStub(channel))
                .createNamespace(
                        CreateNamespaceRequest.newBuilder().setName("acme").build());
        var access = forwarded(ann, AccessServiceGrpc.newBlockingStub(channel));
        var _ = access.alterUser(AlterUserRequest.newBuilder()
                .setName("bob")
                .setNamespace("acme")
                .build());
        var _ = access.changeRules(ChangeRulesRequest.newBuilder()
                .addAdd(AccessRule.newBuilder()
                        .setSubject("user:bob")
                        .setKind(AccessResourceKind.ACCESS_NAMESPACE)
                        .setName("acme")
                        .setOperation(AccessOperation.ACCESS_ALL))
                .build());
        var _ = forwarded(bob, AdminServiceGrpc.newBlockingStub(channel))
                .createTopic(CreateTopicRequest.newBuilder()
                        .setName("orders")
                        .setPartitions(PARTITIONS)
                        .build());

        ListOffsetsRequest.Builder ends = ListOffsetsRequest.newBuilder();
        for (int partition = 0; partition < PARTITIONS; partition++) {
            ends.addQueries(OffsetQuery.newBuilder()
                    .setTopic("orders")
                    .setPartition(partition)
                    .setPoint(StartPoint.newBuilder().setEnd(true)));
        }
        Metadata inDefault = new Metadata();
        inDefault.put(Metadata.Key.of("millrace-namespace", Metadata.ASCII_STRING_MARSHALLER), "default");
        await().atMost(Duration.ofSeconds(20)).untilAsserted(() -> {
            var fetch = forwarded(bob, FetchServiceGrpc.newBlockingStub(channel));
            assertThat(fetch.listOffsets(ends.build()).getAnswersList())
                    .allMatch(end -> !end.hasError() && end.getOffset() == 0);
            assertThat(fetch.withInterceptors(MetadataUtils.newAttachHeadersInterceptor(inDefault))
                            .listOffsets(ends.build())
                            .getAnswersList())
                    .allMatch(end -> !end.hasError() && end.getOffset() > 0);
        });
    }

    /** Bob may read the topic, but not its queue. */
    private static void checkWorkers(ManagedChannel channel, String ann, String bob) {
        var _ = forwarded(ann, QueueServiceGrpc.newBlockingStub(channel))
                .createQueue(CreateQueueRequest.newBuilder()
                        .setQueue("jobs")
                        .setTopic("orders")
                        .build());
        Metadata atBroker2 = new Metadata();
        atBroker2.put(Metadata.Key.of("millrace-broker", Metadata.ASCII_STRING_MARSHALLER), "2");
        var queues = QueueServiceGrpc.newStub(channel)
                .withInterceptors(MetadataUtils.newAttachHeadersInterceptor(atBroker2));
        WorkRequest hello = WorkRequest.newBuilder()
                .setHello(WorkRequest.Hello.newBuilder().setQueue("jobs"))
                .build();
        try (var allowed = new TestCall<WorkRequest, WorkResponse>(forwarded(ann, queues)::work);
                var refused = new TestCall<WorkRequest, WorkResponse>(forwarded(bob, queues)::work)) {
            assertThat(allowed.send(hello).hasWelcome()).isTrue();
            refused.sendOnly(hello);
            assertThat(refused.failure())
                    .hasMessageStartingWith("PERMISSION_DENIED")
                    .hasMessageContaining("bob");
        }
    }

    /** Broker 1 serves the partitions that it follows. Eve has no right to them, and Ann has a quota. */
    private static void checkFollower(TestCluster cluster, ManagedChannel channel, String ann, String eve) {
        var quotas = forwarded(ann, QuotaServiceGrpc.newBlockingStub(channel));
        var _ = quotas.alterQuotas(AlterQuotasRequest.newBuilder()
                .setEntity(
                        QuotaEntity.newBuilder().setType(QuotaEntity.Type.USER).setName("ann"))
                .addSet(QuotaLimit.newBuilder()
                        .setKind(QuotaLimit.Kind.BYTES_OUT)
                        .setValue(1024))
                .build());
        var image = cluster.broker(1).broker.core().partitions().image();
        FetchRequest.Builder request = FetchRequest.newBuilder().setRack("a").setMaxBytes(1 << 20);
        for (int partition = 0; partition < PARTITIONS; partition++) {
            int shard = new Reassigner(cluster.broker(1)).shardOf("orders", partition);
            if (Objects.requireNonNull(image.shards().get(shard)).replicas().get(0) != 1) {
                request.addParts(FetchPart.newBuilder()
                        .setTopic("orders")
                        .setPartition(partition)
                        .setMaxBytes(1 << 20));
            }
        }
        await().atMost(Duration.ofSeconds(60)).pollInSameThread().untilAsserted(() -> {
            PreferredLeaders.elect(cluster);
            assertThat(fetch(channel, ann, request.build()))
                    .noneMatch(FetchResult::hasError)
                    .filteredOn(result -> !result.getBatches().isEmpty())
                    .as("the quota leaves room for one batch")
                    .hasSize(1);
            assertThat(quotas.listQuotas(ListQuotasRequest.getDefaultInstance()).getQuotasList())
                    .anyMatch(quota -> quota.getUsed() > 0);
        });
        assertThat(fetch(channel, eve, request.build()))
                .isNotEmpty()
                .allMatch(result -> result.hasError() && result.getBatches().isEmpty());
    }

    private static List<FetchResult> fetch(ManagedChannel channel, String token, FetchRequest request) {
        var stub = SecuredBroker.with(token, FetchServiceGrpc.newStub(channel));
        try (var call = new TestCall<FetchRequest, FetchResponse>(stub::fetch)) {
            return call.send(request).getResultsList();
        }
    }
}
