package io.millrace.protocol;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.CallOptions;
import io.grpc.Channel;
import io.grpc.ClientCall;
import io.grpc.ClientStreamTracer;
import io.grpc.ConnectivityState;
import io.grpc.ForwardingClientCall.SimpleForwardingClientCall;
import io.grpc.ForwardingClientCallListener.SimpleForwardingClientCallListener;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.IntSupplier;
import java.util.function.Supplier;

/**
 * A channel to one server that opens as many connections as its calls need. A server limits the calls of a connection,
 * and gRPC lets further ones wait without an error, even behind streams that never end.
 *
 * <p>A call uses the first connection that has room. Streams fill only half of a connection, so that each one still
 * takes unary calls. The caller must start every call that it creates. Thread safe.
 */
public final class GrowingChannel extends Channel {
    private final Supplier<ManagedChannel> dial;
    private final IntSupplier maxCalls;
    private final Link first;

    @GuardedBy("this")
    private final List<Link> links = new ArrayList<>();

    @GuardedBy("this")
    private boolean isShutDown;

    private record Link(ManagedChannel channel, AtomicInteger calls) {}

    /** @param maxCalls returns the number of calls that the server accepts on one connection */
    public GrowingChannel(Supplier<ManagedChannel> dial, IntSupplier maxCalls) {
        this.dial = dial;
        this.maxCalls = maxCalls;
        this.first = new Link(dial.get(), new AtomicInteger());
        links.add(first);
    }

    @Override
    public <Q, A> ClientCall<Q, A> newCall(MethodDescriptor<Q, A> method, CallOptions options) {
        int limit = maxCalls.getAsInt();
        Link link = admit(Math.max(1, method.getType() == MethodDescriptor.MethodType.UNARY ? limit : limit / 2));
        Slot slot = new Slot(link.calls());
        return new SimpleForwardingClientCall<>(
                withoutBackoff(link).newCall(method, options.withStreamTracerFactory(slot))) {
            @Override
            public void start(Listener<A> listener, Metadata headers) {
                super.start(
                        new SimpleForwardingClientCallListener<>(listener) {
                            @Override
                            public void onClose(Status status, Metadata trailers) {
                                slot.free();
                                super.onClose(status, trailers);
                            }
                        },
                        headers);
            }
        };
    }

    /** After the shutdown, a call goes to a closed connection, which fails it. */
    private synchronized Link admit(int limit) {
        Link found = first;
        for (int i = 1; !isShutDown && found.calls().get() >= limit; i++) {
            if (i == links.size()) {
                links.add(new Link(dial.get(), new AtomicInteger()));
            }
            found = links.get(i);
        }
        found.calls().incrementAndGet();
        return found;
    }

    /**
     * The place of a call on its connection. Neither signal of its end is enough: a call that fails early has no stream,
     * and the listener of an abandoned blocking call is never run.
     */
    private static final class Slot extends ClientStreamTracer.Factory {
        private final AtomicInteger calls;
        private final AtomicBoolean isFree = new AtomicBoolean();

        private Slot(AtomicInteger calls) {
            this.calls = calls;
        }

        private void free() {
            if (isFree.compareAndSet(false, true)) {
                calls.decrementAndGet();
            }
        }

        @Override
        public ClientStreamTracer newClientStreamTracer(ClientStreamTracer.StreamInfo info, Metadata headers) {
            return new ClientStreamTracer() {
                @Override
                public void streamClosed(Status status) {
                    free();
                }
            };
        }
    }

    /** Skips gRPC's own backoff, which grows to minutes. Callers pause between their attempts themselves. */
    private static ManagedChannel withoutBackoff(Link link) {
        if (link.channel().getState(false) == ConnectivityState.TRANSIENT_FAILURE) {
            link.channel().resetConnectBackoff();
        }
        return link.channel();
    }

    /** Returns the connection that calls use first. If it has failed, it tries again now. */
    public ManagedChannel first() {
        return withoutBackoff(first);
    }

    public synchronized List<ManagedChannel> connections() {
        return links.stream().map(Link::channel).toList();
    }

    @Override
    public String authority() {
        return first.channel().authority();
    }

    /** Closes all connections, and fails their calls. */
    public void shutdownNow() {
        synchronized (this) {
            isShutDown = true;
        }
        connections().forEach(ManagedChannel::shutdownNow);
    }
}
