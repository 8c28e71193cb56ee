package io.millrace.it.group;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.fixture.TestCall;
import io.millrace.broker.fixture.TestCluster;
import io.millrace.v1.ClaimPart;
import io.millrace.v1.ClaimRequest;
import io.millrace.v1.ClaimResult;
import io.millrace.v1.CommitPart;
import io.millrace.v1.CommitRequest;
import io.millrace.v1.ErrorDetail;
import io.millrace.v1.GroupServiceGrpc;
import io.millrace.v1.JoinRequest;
import io.millrace.v1.JoinResponse;
import io.millrace.v1.OwnedPartition;
import io.millrace.v1.StartPoint;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.locks.LockSupport;
import org.jspecify.annotations.Nullable;

/** A member of a group by plain stubs: it says what the test tells it to, and keeps what it was assigned. It pings by {@link #ping} only. */
final class PlainMember implements AutoCloseable {
    final ByteString id;
    final Map<Integer, OwnedPartition> owned = new TreeMap<>();
    private final String group;
    private final String topic;
    private final StartPoint start;
    private int timeoutMillis;
    private @Nullable TestCluster cluster;
    private TestBroker broker;
    private TestCall<JoinRequest, JoinResponse> call;

    /** Says Hello; {@link #welcome} or another answer is next. */
    PlainMember(TestBroker broker, String group, String topic, int timeoutMillis) {
        this(broker, group, topic, timeoutMillis, StartPoint.getDefaultInstance());
    }

    PlainMember(TestBroker broker, String group, String topic, int timeoutMillis, StartPoint start) {
        UUID random = UUID.randomUUID();
        this.id = io.millrace.broker.metadata.image.IdBytes.of(random);
        this.group = group;
        this.topic = topic;
        this.timeoutMillis = timeoutMillis;
        this.start = start;
        this.broker = broker;
        this.call = hello(broker);
    }

    private TestCall<JoinRequest, JoinResponse> hello(TestBroker at) {
        TestCall<JoinRequest, JoinResponse> made = new TestCall<>(GroupServiceGrpc.newStub(at.channel())::join);
        made.sendOnly(JoinRequest.newBuilder()
                .setHello(JoinRequest.Hello.newBuilder()
                        .setGroup(group)
                        .setMemberId(id)
                        .setClientId("plain")
                        .addTopics(topic)
                        .addAllOwned(owned.values())
                        .setStart(start)
                        .setSessionTimeoutMillis(timeoutMillis))
                .build());
        return made;
    }

    /** Another stream, maybe to another broker. */
    void comeBack(TestBroker at) {
        broker = at;
        call = hello(at);
    }

    /** Continues on a new stream with another session timeout. Returns what it still owns. */
    List<OwnedPartition> changeTimeout(int millis) {
        timeoutMillis = millis;
        comeBack(broker);
        return welcome();
    }

    /** Goes where it is sent until it is welcomed, now and later; returns what it still owns. The broker of the last stream coordinates the group. */
    List<OwnedPartition> follow(TestCluster brokersToAsk) {
        cluster = brokersToAsk;
        return follow(List.copyOf(brokersToAsk.brokers()));
    }

    private List<OwnedPartition> follow(List<TestBroker> brokers) {
        for (int tries = 0; tries < 100; tries++) {
            comeBack(brokers.get(tries % brokers.size()));
            JoinResponse answer = call.nextOrEnd();
            int port = answer == null ? 0 : answer.getMoved().getLeader().getPort();
            for (TestBroker one : brokers) {
                if (one.broker.grpcPort() == port) {
                    comeBack(one);
                    answer = call.nextOrEnd();
                }
            }
            if (answer != null && answer.hasWelcome()) {
                return answer.getWelcome().getOwnedList();
            }
            LockSupport.parkNanos(Duration.ofMillis(100).toNanos()); // as a client does where no leader is known
        }
        throw new AssertionError("no broker coordinates the group");
    }

    TestBroker broker() {
        return broker;
    }

    JoinResponse next() {
        TestCluster brokers = cluster;
        if (brokers == null) {
            return call.next();
        }
        JoinResponse answer = call.nextOrEnd();
        while (answer == null || answer.hasMoved()) {
            assertThat(follow(brokers))
                    .as("a move of the coordinator takes nothing")
                    .hasSize(owned.size());
            answer = call.nextOrEnd();
        }
        return answer;
    }

    /** Returns what it still owns. */
    List<OwnedPartition> welcome() {
        JoinResponse answer = next();
        assertThat(answer.hasWelcome()).as("%s", answer).isTrue();
        assertThat(answer.getWelcome().getMemberId()).isEqualTo(id);
        return answer.getWelcome().getOwnedList();
    }

    /** Waits to be assigned so many, claims them, and returns them. */
    List<OwnedPartition> assigned(int count) {
        JoinResponse answer = next();
        assertThat(answer.getAssign().getPartitionsList()).as("%s", answer).hasSize(count);
        for (OwnedPartition one : answer.getAssign().getPartitionsList()) {
            owned.put(one.getPartition(), one);
        }
        return answer.getAssign().getPartitionsList();
    }

    /** Waits to be asked for so many. */
    List<OwnedPartition> revoked(int count) {
        JoinResponse answer = next();
        assertThat(answer.getRevoke().getPartitionsList()).as("%s", answer).hasSize(count);
        return answer.getRevoke().getPartitionsList();
    }

    void release(List<OwnedPartition> partitions) {
        partitions.forEach(one -> owned.remove(one.getPartition()));
        call.sendOnly(JoinRequest.newBuilder()
                .setReleased(JoinRequest.Released.newBuilder().addAllPartitions(partitions))
                .build());
    }

    void ping(long number) {
        call.sendOnly(JoinRequest.newBuilder()
                .setPing(JoinRequest.Ping.newBuilder().setNumber(number))
                .build());
    }

    void leave() {
        call.sendOnly(JoinRequest.newBuilder()
                .setLeave(JoinRequest.Leave.getDefaultInstance())
                .build());
    }

    ClaimResult claim(OwnedPartition one) {
        return claim(broker, one);
    }

    ClaimResult claim(TestBroker at, OwnedPartition one) {
        return at.positions()
                .claim(ClaimRequest.newBuilder()
                        .setGroup(group)
                        .setMemberId(id)
                        .addParts(ClaimPart.newBuilder()
                                .setTopic(topic)
                                .setPartition(one.getPartition())
                                .setOwnerEpoch(one.getOwnerEpoch()))
                        .build())
                .getResults(0);
    }

    ErrorDetail commit(OwnedPartition one, long position) {
        return commit(broker, one, position);
    }

    ErrorDetail commit(TestBroker at, OwnedPartition one, long position) {
        return at.positions()
                .commit(CommitRequest.newBuilder()
                        .setGroup(group)
                        .addParts(CommitPart.newBuilder()
                                .setTopic(topic)
                                .setPartition(one.getPartition())
                                .setOwnerEpoch(one.getOwnerEpoch())
                                .setPosition(position)
                                .setLeaderEpoch(-1))
                        .build())
                .getResults(0)
                .getError();
    }

    /** As if its process had ended: without a Leave. */
    @Override
    public void close() {
        call.close();
    }
}
