package io.millrace.broker.peer;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.millrace.broker.tls.PeerTls;
import io.millrace.internal.v1.HelloRequest;
import io.millrace.internal.v1.PeerServiceGrpc;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;

/** Refuses calls of a broker that has the certificate of another one. Thread safe. */
record CallerCertificate(PeerTls tls) implements ServerInterceptor {
    private static final Context.Key<Boolean> IS_CERTIFIED = Context.keyWithDefault("millrace-certified", false);
    private static final String HELLO = PeerServiceGrpc.getHelloMethod().getFullMethodName();

    /** Whether the caller of the current call has proven which broker it is. In an open cluster it need not. */
    static boolean isCertified() {
        return IS_CERTIFIED.get();
    }

    static Context certified(Context call, boolean isCertified) {
        return call.withValue(IS_CERTIFIED, isCertified);
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata metadata, ServerCallHandler<Q, A> next) {
        SSLSession session = call.getAttributes().get(Grpc.TRANSPORT_ATTR_SSL_SESSION);
        if (call.getMethodDescriptor().getFullMethodName().equals(HELLO)) {
            return new Hello<>(call, session, next.startCall(call, metadata));
        }
        int caller;
        try {
            caller = Headers.read(metadata).broker();
        } catch (IllegalArgumentException e) {
            return next.startCall(call, metadata); // PeerGate refuses it
        }
        if (tls.isFrom(session, caller)) {
            return Contexts.interceptCall(certified(Context.current(), session != null), call, metadata, next);
        }
        refuse(call, caller);
        return new ServerCall.Listener<>() {};
    }

    private static void refuse(ServerCall<?, ?> call, int caller) {
        call.close(
                Status.UNAUTHENTICATED.withDescription(
                        "The caller's certificate does not belong to broker " + caller + "."),
                new Metadata());
    }

    /** In this call, the message names the caller. */
    private final class Hello<Q, A> extends SimpleForwardingServerCallListener<Q> {
        private final ServerCall<Q, A> call;
        private final @Nullable SSLSession session;
        private boolean isRefused;

        Hello(ServerCall<Q, A> call, @Nullable SSLSession session, ServerCall.Listener<Q> next) {
            super(next);
            this.call = call;
            this.session = session;
        }

        @Override
        public void onMessage(Q message) {
            int caller =
                    message instanceof HelloRequest hello ? hello.getSender().getBroker() : PeerTls.ANY;
            if (tls.isFrom(session, caller)) {
                super.onMessage(message);
            } else {
                isRefused = true;
                refuse(call, caller);
            }
        }

        @Override
        public void onHalfClose() {
            if (!isRefused) {
                super.onHalfClose();
            }
        }
    }
}
