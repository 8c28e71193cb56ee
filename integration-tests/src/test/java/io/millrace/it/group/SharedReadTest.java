package io.millrace.it.group;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.grpc.stub.BlockingClientCall;
import io.millrace.broker.clean.Erasures;
import io.millrace.broker.fixture.Shared;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.broker.fixture.UniqueName;
import io.millrace.client.DeliveryReason;
import io.millrace.client.GroupScope;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.PoisonException;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.StartAt;
import io.millrace.client.Subscription;
import io.millrace.client.TopicPartition;
import io.millrace.testing.FullStage;
import io.millrace.v1.CommitPart;
import io.millrace.v1.CommitRequest;
import io.millrace.v1.CommitResult;
import io.millrace.v1.ErrorCode;
import io.millrace.v1.FetchServiceGrpc;
import io.millrace.v1.PositionServiceGrpc;
import io.millrace.v1.ReadRequest;
import io.millrace.v1.SubscribeRequest;
import io.millrace.v1.SubscribeResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CountDownLatch;
import java.util.stream.Stream;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The members that brokers run for shared streams. */
@FullStage
@Timeout(120)
final class SharedReadTest {
    private final List<Member> members = new ArrayList<>();
    private TestCluster cluster;
    private MillraceClient client;
    private String name;

    @BeforeEach
    void connect(@Shared TestCluster shared, @UniqueName String unique) {
        cluster = shared;
        name = unique;
        client = Millrace.connect("127.0.0.1:" + cluster.broker(1).port("grpc"));
    }

    @AfterEach
    void close() {
        members.forEach(Member::leave);
        client.close();
    }

    private void create(int partitions, int records) {
        client.admin().createTopic(NewTopic.of(name, partitions));
        try (Producer producer = client.newProducer()) {
            for (int i = 0; i < records; i++) {
                var _ = producer.send(ProducerRecord.of(name, new byte[] {(byte) (i % 3)}, new byte[1])
                        .toPartition(i % partitions));
            }
        }
    }

    private final class Member {
        private final BlockingClientCall<?, SubscribeResponse> stream;
        private final List<String> records = new ArrayList<>();
        private final Map<Integer, CommitPart> positions = new HashMap<>();

        Member(int broker, int maxUncommitted, int handoverMillis) {
            stream = FetchServiceGrpc.newBlockingV2Stub(cluster.broker(broker).channel())
                    .read(ReadRequest.newBuilder()
                            .setBase(
                                    SubscribeRequest.newBuilder().setTopic(name).setGroup(name))
                            .setShared(true)
                            .setMaxUncommitted(maxUncommitted)
                            .setHandoverTimeoutMillis(handoverMillis)
                            .build());
            members.add(this);
        }

        SubscribeResponse next() throws Exception {
            SubscribeResponse response = stream.read();
            response.getRecordsList().forEach(each -> records.add(each.getPartition() + "/" + each.getOffset()));
            response.getPositionsList().forEach(each -> positions.put(each.getPartition(), each));
            return response;
        }

        void readUntil(int count) throws Exception {
            while (records.size() < count) {
                next();
            }
        }

        /** Commits all that was read, and returns the errors. */
        List<ErrorCode> commit() {
            CommitRequest request = CommitRequest.newBuilder()
                    .setGroup(name)
                    .addAllParts(positions.values())
                    .build();
            positions.clear();
            return PositionServiceGrpc.newBlockingStub(cluster.broker(1).forwardingChannel())
                    .commit(request)
                    .getResultsList()
                    .stream()
                    .filter(CommitResult::hasError)
                    .map(each -> each.getError().getCode())
                    .toList();
        }

        void leave() {
            stream.cancel("the member leaves", null);
        }
    }

    private void awaitMembers(int count) {
        await().until(() -> client.groups().describe(name).members().size() == count);
    }

    /** The coordinator waits briefly for further members before it revokes a partition. */
    private void awaitRevocation() {
        await().until(() -> client.groups().explain(name).stream()
                        .anyMatch(each -> each.kind() == DeliveryReason.Kind.BEING_RELEASED)
                || client.groups().describe(name).members().stream()
                                .filter(each -> each.partitions() > 0)
                                .count()
                        == 2);
    }

    @Test
    void aNewMemberGetsItsShareOfABacklogWithoutRepeats() throws Exception {
        create(2, 200);
        Member first = new Member(1, 8, 600_000);
        first.readUntil(8);
        assertThat(first.next().getWarningsList()).anyMatch(warning -> warning.contains("8 records are not committed"));
        Member second = new Member(2, 0, 0);
        awaitRevocation();
        assertThat(first.commit()).isEmpty();
        first.readUntil(16);
        assertThat(first.commit()).isEmpty();
        second.readUntil(1);
        first.leave();
        second.readUntil(184);
        assertThat(Stream.concat(first.records.stream(), second.records.stream()))
                .hasSize(200)
                .doesNotHaveDuplicates();
    }

    @Test
    void aFastMemberGetsLargerResponsesAndEachRecordOnce() throws Exception {
        create(4, 150_000);
        // The commits go to broker 1, so they wake the first stream, and the second one has to poll for them.
        for (int broker = 1; broker <= 2; broker++) {
            Member member = new Member(broker, 0, 0);
            int largest = 0;
            int wanted = broker == 1 ? 75_000 : 150_000 - members.get(0).records.size();
            while (member.records.size() < wanted) {
                int before = member.records.size();
                member.readUntil(before + 1);
                largest = Math.max(largest, member.records.size() - before);
                assertThat(member.commit()).isEmpty();
            }
            assertThat(largest).isGreaterThan(250);
            member.leave();
        }
        assertThat(members.stream()
                        .flatMap(each -> each.records.stream())
                        .distinct()
                        .count())
                .isEqualTo(150_000);
    }

    @Test
    void fetchedRecordsAreNotReadAgainAfterAWaitForCommits() throws Exception {
        // Unsent records expire, so only an attempt that commits soon enough can show this.
        Member member = await().atMost(Duration.ofMinutes(1))
                .until(this::commitAfterATrim, Optional::isPresent)
                .orElseThrow();

        member.readUntil(16);

        assertThat(member.records).endsWith("0/15");
    }

    private Optional<Member> commitAfterATrim() throws Exception {
        name += "x";
        create(1, 20_000);
        Member member = new Member(1, 8, 0);
        member.readUntil(8);
        long endNanos = System.nanoTime() + Erasures.MAX_UNSENT_TIME.toNanos() / 4;
        client.admin().trimTopic(name, Map.of(0, 16L)); // A second fetch would fail.
        member.commit();
        return System.nanoTime() - endNanos < 0 ? Optional.of(member) : Optional.empty();
    }

    @Test
    void aMemberThatDoesNotCommitLosesThePartitionAfterTheTimeout() throws Exception {
        create(2, 4);
        Member first = new Member(2, 0, 300);
        first.readUntil(4);
        new Member(3, 0, 0).readUntil(2);
        assertThat(first.commit()).containsExactly(ErrorCode.FENCED);
    }

    @Test
    void aPartitionThatHasLostRecordsStopsAloneUntilItIsReset() throws Exception {
        create(2, 8);
        client.groups().claim(name, List.of(new TopicPartition(name, 0)), StartAt.start());
        client.admin().trimTopic(name, Map.of(0, 3L));
        Member member = new Member(2, 0, 0);
        List<String> warnings = new ArrayList<>();
        while (warnings.isEmpty() || member.records.size() < 4) {
            warnings.addAll(member.next().getWarningsList());
        }
        assertThat(warnings).first().asString().startsWith("Partition 0 is stopped until the group is reset");
        assertThat(member.records).containsExactly("1/0", "1/1", "1/2", "1/3");

        client.groups().reset(name, GroupScope.of(name, List.of(0)), StartAt.start());
        member.readUntil(5);
        assertThat(member.records).endsWith("0/3");
    }

    @Test
    void aStreamFollowsACancelledRevocationAResetAndADeletion() throws Exception {
        create(2, 8);
        Member first = new Member(3, 6, 600_000);
        first.readUntil(6);
        Member second = new Member(1, 0, 0);
        awaitMembers(2);
        second.leave();
        awaitMembers(1);
        assertThat(first.commit()).isEmpty();
        first.readUntil(8);
        assertThat(first.records).doesNotHaveDuplicates();

        client.groups().reset(name, GroupScope.of(name, List.of(1)), StartAt.offset(3));
        first.readUntil(9);
        assertThat(first.records).endsWith("1/3");
        client.admin().deleteTopic(name);
        assertThatThrownBy(() -> first.readUntil(10)).hasMessageContaining("NOT_FOUND");
    }

    @Test
    void recordsThatAJavaSubscriptionHasFinishedAheadAreNotRepeated() throws Exception {
        create(1, 12);
        CountDownLatch finished = new CountDownLatch(8);
        try (Subscription java = client.subscribe(name).group(name).handle(record -> {
            if (record.offset() % 3 == 1) {
                throw new PoisonException("this key is parked");
            }
            finished.countDown();
        })) {
            finished.await();
            assertThat(java.parked()).hasSize(1);
        }
        Member first = new Member(2, 2, 0);
        first.readUntil(2);
        assertThat(first.commit()).isEmpty();
        first.leave();
        Member second = new Member(3, 0, 0);
        second.readUntil(2);
        assertThat(first.records).containsExactly("0/1", "0/4");
        assertThat(second.records).containsExactly("0/7", "0/10");
    }
}
