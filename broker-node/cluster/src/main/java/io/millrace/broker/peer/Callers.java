package io.millrace.broker.peer;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.millrace.broker.cluster.Address;
import io.millrace.broker.cluster.Caller;
import io.millrace.broker.cluster.Formation;
import io.millrace.broker.cluster.Member;
import io.millrace.internal.v1.PeerServiceGrpc;
import java.net.URI;
import java.net.URISyntaxException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Remembers the members of any cluster that have called this broker. It watches the Status calls, which the leader of the
 * metadata sends to every broker once a second, as does every member that lacks a leader. It refuses no call, and a
 * caller from another cluster only causes a warning. Thread safe.
 */
public final class Callers implements ServerInterceptor {
    static final int LIMIT = 256;

    private static final Logger LOG = LoggerFactory.getLogger(Callers.class);
    private static final String STATUS = PeerServiceGrpc.getStatusMethod().getFullMethodName();
    private static final long WARN_AGAIN_NANOS = TimeUnit.MINUTES.toNanos(1);

    private final Supplier<Member> self;
    private final LongSupplier nanos;

    @GuardedBy("this")
    private final Deque<Caller> newestFirst = new ArrayDeque<>();

    @GuardedBy("this")
    private long nextWarningNanos;

    public Callers(Supplier<Member> self, LongSupplier nanos) {
        this.self = self;
        this.nanos = nanos;
        this.nextWarningNanos = nanos.getAsLong();
    }

    /** Records a caller, and forgets the oldest one if there are too many. */
    public synchronized void add(Caller caller) {
        newestFirst.remove(caller);
        newestFirst.addFirst(caller);
        if (newestFirst.size() > LIMIT) {
            newestFirst.removeLast();
        }
    }

    /** Returns the callers, newest first. */
    public synchronized List<Caller> all() {
        return List.copyOf(newestFirst);
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata metadata, ServerCallHandler<Q, A> next) {
        if (call.getMethodDescriptor().getFullMethodName().equals(STATUS)) {
            heard(call, metadata);
        }
        return next.startCall(call, metadata);
    }

    private void heard(ServerCall<?, ?> call, Metadata metadata) {
        Headers headers;
        try {
            headers = Headers.read(metadata);
        } catch (IllegalArgumentException e) {
            return; // PeerGate refuses the call.
        }
        Member me = self.get();
        Caller caller = new Caller(
                headers.clusterId(),
                headers.broker(),
                parse(headers.address()),
                parse(call.getAuthority()),
                CallerCertificate.isCertified());
        add(caller);
        Formation own = me.formed();
        if (own != null && !own.clusterId().equals(caller.cluster()) && caller.hasDialed(me) && isWarningDue()) {
            LOG.warn(
                    "Broker {} of cluster {} expects one of its members at {}, but this broker belongs to cluster {}. If"
                            + " this broker lost its data directory, it has formed a second cluster: stop it, and see"
                            + " \"Lost data directory\" in docs/operate/cluster.md.",
                    caller.broker(),
                    caller.cluster(),
                    caller.dialed(),
                    own.clusterId());
        }
    }

    /** Returns the address, or null if the text is none that a connection could be opened to. */
    private static @Nullable Address parse(@Nullable String text) {
        if (text == null) {
            return null;
        }
        try {
            Address address = Address.parse(text);
            URI uri = new URI(null, null, address.host(), address.port(), null, null, null);
            return uri.getPort() == address.port() && uri.getUserInfo() == null ? address : null;
        } catch (IllegalArgumentException | URISyntaxException e) {
            return null;
        }
    }

    private synchronized boolean isWarningDue() {
        long now = nanos.getAsLong();
        if (now - nextWarningNanos < 0) {
            return false;
        }
        nextWarningNanos = now + WARN_AGAIN_NANOS;
        return true;
    }
}
