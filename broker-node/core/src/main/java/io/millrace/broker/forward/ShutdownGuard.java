package io.millrace.broker.forward;

import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientInterceptor;
import io.grpc.ClientInterceptors.CheckedForwardingClientCall;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusException;

/**
 * Reports the shutdown of a new channel to the listeners of its calls. gRPC cancels such a call from another thread, so
 * that the caller's next step throws an {@link IllegalStateException} instead.
 */
final class ShutdownGuard implements ClientInterceptor {
    private static final String CANCELLED = "call was cancelled";

    @Override
    public <Q, A> ClientCall<Q, A> interceptCall(MethodDescriptor<Q, A> method, CallOptions options, Channel next) {
        return new CheckedForwardingClientCall<>(next.newCall(method, options)) {
            @Override
            protected void checkedStart(Listener<A> listener, Metadata headers) throws StatusException {
                if (!runUnlessCancelled(() -> delegate().start(listener, headers))) {
                    throw Status.UNAVAILABLE
                            .withDescription("The connection was closed")
                            .asException();
                }
            }

            @Override
            public void sendMessage(Q message) {
                var _ = runUnlessCancelled(() -> delegate().sendMessage(message));
            }

            @Override
            public void halfClose() {
                var _ = runUnlessCancelled(delegate()::halfClose);
            }
        };
    }

    /** Returns false if the call was cancelled. gRPC itself notifies the listener of a call that has started. */
    private static boolean runUnlessCancelled(Runnable step) {
        try {
            step.run();
            return true;
        } catch (IllegalStateException e) {
            if (!CANCELLED.equals(e.getMessage())) {
                throw e;
            }
            return false;
        }
    }
}
