package io.millrace.client;

import com.google.protobuf.ByteString;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.StreamObserver;
import io.millrace.v1.FencedReason;
import io.millrace.v1.JoinRequest;
import io.millrace.v1.JoinResponse;
import io.millrace.v1.OwnedPartition;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.jspecify.annotations.Nullable;

/**
 * Coordinates one group for the {@link FakeBroker}s of a cluster: the partitions go round the members, in the order in which these joined, and each moves when its owner has released it. A member whose stream breaks
 * stays one until {@link #expire}. One lock, that of the state.
 */
final class FakeCoordinator {
    private final FakeState state;
    private final Map<ByteString, Member> members = new LinkedHashMap<>();
    private final Map<TopicPartition, Holding> holdings = new TreeMap<>();

    /** The broker that coordinates. */
    private int at = 1;

    /** A member drops its stream after two intervals without a response, and a Leave or Fenced is then lost. */
    volatile int pingMillis = 5_000;

    /** Of messages from the members, for assertions. */
    final List<JoinRequest> heard = new CopyOnWriteArrayList<>();

    private static final class Member {
        private final ByteString id;
        private StreamObserver<JoinResponse> to;
        private List<String> topics = List.of();

        Member(ByteString id, StreamObserver<JoinResponse> to) {
            this.id = id;
            this.to = to;
        }
    }

    private static final class Holding {
        private @Nullable Member owner;
        private long epoch;
        private boolean revoked;
    }

    FakeCoordinator(FakeState state) {
        this.state = state;
    }

    /** A stream that a broker got. */
    StreamObserver<JoinRequest> join(int broker, StreamObserver<JoinResponse> to) {
        return new StreamObserver<>() {
            private @Nullable Member member;

            @Override
            @SuppressWarnings("ReferenceEquality") // An observer object stands for one stream.
            public void onNext(JoinRequest request) {
                synchronized (state.lock) {
                    heard.add(request);
                    if (request.hasHello() && broker != at) {
                        say(to, moved());
                        end(to);
                    } else if (request.hasHello()) {
                        member = hello(request.getHello(), to);
                    } else if (member != null && member.to == to) {
                        hear(member, request);
                    }
                }
            }

            @Override
            public void onError(Throwable gone) {}

            @Override
            public void onCompleted() {
                synchronized (state.lock) {
                    end(to);
                }
            }
        };
    }

    private JoinResponse moved() {
        return JoinResponse.newBuilder()
                .setMoved(JoinResponse.Moved.newBuilder().setLeader(state.endpoint(at)))
                .build();
    }

    private static void say(StreamObserver<JoinResponse> to, JoinResponse message) {
        ifPresent(() -> to.onNext(message));
    }

    private static void end(StreamObserver<JoinResponse> to) {
        ifPresent(to::onCompleted);
    }

    private static void ifPresent(Runnable send) {
        try {
            send.run();
        } catch (IllegalStateException | StatusRuntimeException e) {
            // The member has gone: as with a real coordinator, nobody is told.
            assert e.getMessage() != null;
        }
    }

    private Member hello(JoinRequest.Hello hello, StreamObserver<JoinResponse> to) {
        Member member = members.computeIfAbsent(hello.getMemberId(), id -> new Member(id, to));
        member.to = to;
        member.topics = hello.getTopicsList();
        List<OwnedPartition> still = new ArrayList<>();
        holdings.forEach((partition, holding) -> {
            if (holding.owner == member) {
                OwnedPartition owned = owned(partition, holding);
                if (hello.getOwnedList().contains(owned)) {
                    holding.revoked = false;
                    still.add(owned);
                } else {
                    holding.owner = null;
                }
            }
        });
        say(
                to,
                JoinResponse.newBuilder()
                        .setWelcome(JoinResponse.Welcome.newBuilder()
                                .setMemberId(hello.getMemberId())
                                .setSessionTimeoutMillis(4 * pingMillis)
                                .setPingIntervalMillis(pingMillis)
                                .addAllOwned(still))
                        .build());
        share();
        return member;
    }

    private void hear(Member member, JoinRequest request) {
        if (request.hasPing()) {
            say(
                    member.to,
                    JoinResponse.newBuilder()
                            .setPong(JoinResponse.Pong.newBuilder()
                                    .setNumber(request.getPing().getNumber()))
                            .build());
        } else if (request.hasReleased()) {
            holdings.forEach((partition, holding) -> {
                boolean isReleased = request.getReleased().getPartitionsList().contains(owned(partition, holding))
                        || request.getReleased().getFencedList().stream()
                                .anyMatch(each -> each.getTopic().equals(partition.topic())
                                        && each.getPartition() == partition.partition());
                if (holding.owner == member && isReleased) {
                    holding.owner = null;
                }
            });
            share();
        } else if (request.hasLeave()) {
            remove(member);
            end(member.to);
        }
    }

    private void remove(Member member) {
        members.remove(member.id);
        holdings.values().stream().filter(each -> each.owner == member).forEach(each -> each.owner = null);
        share();
    }

    /** The session of the member that joined as the n-th of those who are there ends; it is told. */
    void expire(int index, FencedReason reason) {
        synchronized (state.lock) {
            Member member = List.copyOf(members.values()).get(index);
            say(
                    member.to,
                    JoinResponse.newBuilder()
                            .setFenced(JoinResponse.Fenced.newBuilder()
                                    .setReason(reason)
                                    .setMessage("by the test"))
                            .build());
            end(member.to);
            remove(member);
        }
    }

    /** Another broker coordinates from now on. */
    void move(int broker) {
        synchronized (state.lock) {
            at = broker;
            for (Member each : members.values()) {
                say(each.to, moved());
                end(each.to);
            }
        }
    }

    int members() {
        synchronized (state.lock) {
            return members.size();
        }
    }

    void share() {
        List<Member> all = List.copyOf(members.values());
        if (all.isEmpty()) {
            return;
        }
        for (String topic : all.get(0).topics) {
            for (int i = 0; i < state.find(topic).partitions.size(); i++) {
                TopicPartition partition = new TopicPartition(topic, i);
                Holding holding = holdings.computeIfAbsent(partition, any -> new Holding());
                Member target = all.get(i % all.size());
                if (holding.owner == null) {
                    holding.owner = target;
                    holding.epoch++;
                    holding.revoked = false;
                    assign(target, owned(partition, holding));
                } else if (holding.owner != target && !holding.revoked) {
                    holding.revoked = true;
                    say(
                            holding.owner.to,
                            JoinResponse.newBuilder()
                                    .setRevoke(
                                            JoinResponse.Revoke.newBuilder().addPartitions(owned(partition, holding)))
                                    .build());
                } else if (holding.owner == target && holding.revoked) {
                    holding.revoked = false;
                    assign(target, owned(partition, holding));
                }
            }
        }
    }

    private static void assign(Member to, OwnedPartition partition) {
        say(
                to.to,
                JoinResponse.newBuilder()
                        .setAssign(JoinResponse.Assign.newBuilder().addPartitions(partition))
                        .build());
    }

    private OwnedPartition owned(TopicPartition partition, Holding holding) {
        return OwnedPartition.newBuilder()
                .setTopic(partition.topic())
                .setTopicId(state.find(partition.topic()).id)
                .setPartition(partition.partition())
                .setOwnerEpoch(holding.epoch)
                .build();
    }
}
