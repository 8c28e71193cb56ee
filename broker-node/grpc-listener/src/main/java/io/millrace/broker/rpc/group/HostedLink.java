package io.millrace.broker.rpc.group;

import io.grpc.Context;
import io.millrace.broker.access.Caller;
import io.millrace.broker.forward.Forwarding;
import io.millrace.broker.forward.StreamRelay;
import io.millrace.broker.group.GroupCoordinator;
import io.millrace.broker.group.MemberListener;
import io.millrace.broker.group.state.GroupAction;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.member.CoordinatorLink;
import io.millrace.v1.Endpoint;
import io.millrace.v1.JoinRequest;
import io.millrace.v1.JoinResponse;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Connects a {@link HostedMember} to its coordinator, in this broker or another one. This broker's metadata selects it for
 * each call.
 *
 * @param client the context of the member's client
 */
record HostedLink(HostedMember.Host host, Context client) implements CoordinatorLink {
    private static final long RETRY_NANOS = TimeUnit.MILLISECONDS.toNanos(100);
    private static final int MAX_RETRY_STEPS = 10;

    @Override
    public Call open(Consumer<JoinResponse> onMessage, Consumer<Fault> onClosed) {
        return new JoinCall(onMessage, onClosed);
    }

    @Override
    public void redirect(Endpoint coordinator) {}

    @Override
    public long failed(int consecutiveFailures) {
        return RETRY_NANOS * Math.min(consecutiveFailures, MAX_RETRY_STEPS);
    }

    @Override
    public String toString() {
        return "the leader of its home shard";
    }

    /** The sending side of a call, after its Hello. */
    private record Sender(Consumer<JoinRequest> send, Runnable cancel) {}

    /** Needs no flow control: the member sends little, and cancels a call after two pings without a response. */
    private final class JoinCall implements Call, MemberListener, StreamRelay.Back<JoinResponse> {
        private final GroupWire wire = new GroupWire(host.core().partitions(), host.random());
        private final Consumer<JoinResponse> onMessage;
        private final Consumer<Fault> onClosed;

        /** Completes when the previous message is sent. Used on the member's thread. */
        private CompletableFuture<Sender> sender = new CompletableFuture<>();

        JoinCall(Consumer<JoinResponse> onMessage, Consumer<Fault> onClosed) {
            this.onMessage = onMessage;
            this.onClosed = onClosed;
        }

        @Override
        public void send(JoinRequest message) {
            sender = message.hasHello()
                    ? CompletableFuture.completedFuture(message)
                            .thenApplyAsync(this::join, client.fixedContextExecutor(host.blocking()))
                    : sender.thenApply(open -> {
                        open.send().accept(message);
                        return open;
                    });
            var _ = sender.whenComplete((open, failure) -> {
                if (failure != null) {
                    ended(Waiting.faultOf(failure, ""));
                }
            });
        }

        private Sender join(JoinRequest hello) {
            Forwarding others = host.forwarding();
            StreamRelay<JoinRequest, JoinResponse> relay =
                    others == null ? null : others.join(hello.getHello().getGroup(), this);
            if (relay != null) {
                relay.send(hello);
                return new Sender(relay::send, relay::cancel);
            }
            Caller caller = Callers.current();
            GroupCoordinator.Member member = host.core()
                    .groups()
                    .coordinator()
                    .join(
                            caller,
                            wire.joining(hello.getHello(), caller.address()),
                            this,
                            host.deadlines().ofRequest(JoinStream.JOIN_MILLIS));
            return new Sender(message -> JoinStream.say(member, message), member::broken);
        }

        @Override
        public void cancel(String why) {
            var _ = sender.thenAccept(open -> open.cancel().run());
        }

        @Override
        public boolean isOutdated() {
            return false;
        }

        @Override
        public void deliver(GroupAction.Message message) {
            onMessage.accept(wire.message(message));
        }

        @Override
        public void passBack(JoinResponse response) {
            onMessage.accept(response);
        }

        @Override
        public void moved() {
            onMessage.accept(GroupWire.moved(null));
        }

        @Override
        public void end() {
            ended(null);
        }

        /** A Hello with an unknown outcome can be repeated. */
        @Override
        public void ended(@Nullable Fault why) {
            onClosed.accept(
                    why == null || why.effect() == Effect.UNKNOWN
                            ? Fault.of(ErrorCode.CANCELLED, "", "The coordinator closed the stream.")
                            : why);
        }

        @Override
        public boolean isReading() {
            return true;
        }

        @Override
        public void next() {}

        @Override
        public void ready() {}
    }
}
