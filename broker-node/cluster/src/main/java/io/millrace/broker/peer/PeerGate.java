package io.millrace.broker.peer;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.millrace.broker.cluster.Member;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.internal.v1.PeerServiceGrpc;
import java.util.Objects;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Checks every call of another broker except Hello. It refuses calls of another protocol or cluster, calls for another
 * broker, and calls of brokers that are no longer members. Thread safe.
 *
 * @param calls null: this broker is not a member yet
 */
record PeerGate(PeerErrors errors, Supplier<Member> self, Supplier<@Nullable LocalMember> calls)
        implements ServerInterceptor {
    private static final String HELLO = PeerServiceGrpc.getHelloMethod().getFullMethodName();
    private static final Context.Key<Headers> CALLER = Context.key("millrace-peer");

    /** Returns the headers of the current call, which is not Hello. */
    static Headers caller() {
        return Objects.requireNonNull(CALLER.get());
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (call.getMethodDescriptor().getFullMethodName().equals(HELLO)) {
            return next.startCall(call, headers);
        }
        Fault fault = refusal(headers);
        if (fault != null) {
            call.close(Status.FAILED_PRECONDITION.withDescription(fault.message()), errors.trailers(fault));
            return new ServerCall.Listener<>() {};
        }
        return Contexts.interceptCall(Context.current().withValue(CALLER, Headers.read(headers)), call, headers, next);
    }

    private @Nullable Fault refusal(Metadata metadata) {
        Headers headers;
        try {
            headers = Headers.read(metadata);
        } catch (IllegalArgumentException e) {
            return Fault.of(
                    ErrorCode.INVALID_REQUEST,
                    "",
                    "The request does not identify the calling broker: " + e.getMessage());
        }
        Member me = self.get();
        String resource = "broker/" + me.peer().broker();
        if (headers.protocol() != PeerServer.PROTOCOL) {
            return PeerServer.otherProtocol(headers.protocol());
        }
        LocalMember open = calls.get();
        if (open == null || me.formed() == null) {
            return Fault.of(ErrorCode.SHARD_UNAVAILABLE, resource, "The broker is starting. Try again.");
        }
        if (!headers.clusterId().equals(me.formed().clusterId())) {
            return Fault.of(
                    ErrorCode.WRONG_CLUSTER,
                    resource,
                    "This broker is a member of cluster " + me.formed().clusterId()
                            + ", but the caller belongs to cluster " + headers.clusterId() + ".");
        }
        if (headers.target() >= 0 && headers.target() != me.peer().broker()) {
            return Fault.of(
                    ErrorCode.SHARD_UNAVAILABLE,
                    resource,
                    "The request is addressed to broker " + headers.target() + ", but this is broker "
                            + me.peer().broker() + ".");
        }
        return open.checkMembership(headers.broker(), headers.incarnation());
    }
}
