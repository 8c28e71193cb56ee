package io.millrace.broker.rpc.group;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.stub.ServerCallStreamObserver;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.forward.Forwarding;
import io.millrace.broker.forward.StreamRelay;
import io.millrace.broker.group.GroupCoordinator;
import io.millrace.broker.group.MemberListener;
import io.millrace.broker.group.state.GroupAction;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.rpc.call.CallReset;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.ClientStream;
import io.millrace.broker.rpc.call.Deadlines;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.Gate;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.v1.JoinRequest;
import io.millrace.v1.JoinResponse;
import java.time.InstantSource;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The stream of one member. A message is read when the coordinator has processed the previous one. A member that does
 * not read its messages is disconnected, and has to rejoin.
 *
 * <p>Messages from the member arrive on the call's own serial thread, on which the first may block. Messages to the
 * member come from the coordinator's thread. The lock guards the response observer.
 */
final class JoinStream extends ClientStream<JoinRequest, JoinResponse>
        implements MemberListener, StreamRelay.Back<JoinResponse> {
    /** Maximum number of unread messages to the member, beyond what the network buffers. */
    private static final int MAX_UNREAD = 100;

    /**
     * Maximum duration of a join, which occupies a thread of the pool for blocking calls. The member retries
     * afterwards.
     */
    static final int JOIN_MILLIS = 5_000;

    private final GroupCoordinator coordinator;
    private final Partitions partitions;
    private final @Nullable Forwarding others;
    private final GroupWire wire;
    private final Deadlines deadlines;
    private final InstantSource wallClock;
    private final Caller caller = Callers.current();
    private final CallReset reset = CallReset.ofCurrentCall();

    /** Null before the first message. */
    private volatile @Nullable String group;

    private volatile List<String> topics = List.of();
    private volatile GroupCoordinator.@Nullable Member member;
    private volatile @Nullable StreamRelay<JoinRequest, JoinResponse> relay;

    @GuardedBy("lock")
    private int unread;

    /**
     * @param others coordinators at other brokers, for a member whose client can reach only this broker; null: the
     * member receives the coordinator's address
     */
    JoinStream(
            GroupCoordinator coordinator,
            Partitions partitions,
            @Nullable Forwarding others,
            GroupWire wire,
            Errors errors,
            Deadlines deadlines,
            Gate gate,
            InstantSource wallClock,
            ServerCallStreamObserver<JoinResponse> responses) {
        super(errors, gate, responses);
        this.coordinator = coordinator;
        this.partitions = partitions;
        this.others = others;
        this.wire = wire;
        this.deadlines = deadlines;
        this.wallClock = wallClock;
    }

    @Override
    public void onNext(JoinRequest request) {
        try {
            GroupCoordinator.Member known = member;
            StreamRelay<JoinRequest, JoinResponse> elsewhere = relay;
            if (elsewhere != null) {
                elsewhere.send(request);
            } else if (known == null) {
                join(request);
            } else {
                say(known, request);
            }
        } catch (FaultException e) {
            if (e.fault().code() == ErrorCode.NOT_LEADER) {
                complete(moved(e.fault()));
            } else {
                fail(e);
            }
        }
    }

    private void join(JoinRequest request) {
        if (!request.hasHello()) {
            throw Faults.invalid("", "The first message on a Join stream must be Hello.");
        }
        group = request.getHello().getGroup();
        topics = List.copyOf(request.getHello().getTopicsList());
        StreamRelay<JoinRequest, JoinResponse> elsewhere =
                others == null ? null : others.join(request.getHello().getGroup(), this);
        if (elsewhere != null) {
            relay = elsewhere;
            elsewhere.send(request);
            return;
        }
        GroupCoordinator.Member joined = coordinator.join(
                caller, wire.joining(request.getHello(), caller.address()), this, deadlines.ofRequest(JOIN_MILLIS));
        member = joined;
        if (isEnded()) {
            joined.broken();
        }
    }

    static void say(GroupCoordinator.Member member, JoinRequest request) {
        switch (request.getMessageCase()) {
            case PING -> member.pinged(request.getPing().getNumber(), GroupWire.inHand(request.getPing()));
            case RELEASED ->
                member.released(
                        GroupWire.held(request.getReleased().getPartitionsList()),
                        GroupWire.held(request.getReleased().getFencedList()));
            case LEAVE -> member.left();
            case HELLO -> throw Faults.invalid("", "Hello can be sent only once per stream.");
            case MESSAGE_NOT_SET ->
                throw Faults.invalid(
                        "", "The message is empty, or uses a newer protocol version than this broker supports.");
        }
    }

    @Override
    public boolean isAllowed() {
        String name = group;
        return !caller.isRevoked(wallClock.millis())
                && (name == null || caller.mayOrReport(Operation.READ, Resource.group(name)))
                && topics.stream().allMatch(topic -> caller.mayOrReport(Operation.READ, Resource.topic(topic)));
    }

    @Override
    protected void release() {
        GroupCoordinator.Member known = member;
        if (known != null) {
            known.broken();
        }
        StreamRelay<JoinRequest, JoinResponse> elsewhere = relay;
        if (elsewhere != null) {
            elsewhere.cancel();
        }
    }

    @Override
    public void deliver(GroupAction.Message message) {
        JoinResponse response = wire.message(message);
        synchronized (lock) {
            if (isEnded) {
                return;
            }
            unread = responses.isReady() ? 0 : unread + 1;
            if (unread > MAX_UNREAD) {
                reset.reset("the group member is not reading its responses");
            } else if (unread == 0 || !(message instanceof GroupAction.Pong)) {
                responses.onNext(response);
            }
        }
    }

    @Override
    public void next() {
        requestOne();
    }

    @Override
    public void ready() {
        next();
    }

    @Override
    public void passBack(JoinResponse response) {
        send(response.hasMoved() ? moved(null) : response);
    }

    @Override
    protected void taken() {
        StreamRelay<JoinRequest, JoinResponse> elsewhere = relay;
        if (elsewhere != null) {
            elsewhere.resume();
        }
    }

    /** Ends the stream. The member reconnects to this broker, which then finds the coordinator again. */
    @Override
    public void ended(@Nullable Fault why) {
        complete(null);
    }

    @Override
    public void end() {
        complete(null);
    }

    @Override
    protected void stop() {
        moved();
    }

    @Override
    public void moved() {
        String name = group;
        Fault elsewhere = null;
        try {
            if (name != null) {
                var _ = partitions.shard(partitions.home(caller.qualify(name)));
            }
        } catch (FaultException e) {
            elsewhere = e.fault();
        }
        complete(moved(elsewhere));
    }

    private JoinResponse moved(@Nullable Fault elsewhere) {
        return GroupWire.moved(others == null ? elsewhere : null);
    }

    /** @param last the last message before the end, if any */
    private void complete(@Nullable JoinResponse last) {
        finish(() -> {
            if (last != null) {
                responses.onNext(last);
            }
            responses.onCompleted();
        });
    }
}
