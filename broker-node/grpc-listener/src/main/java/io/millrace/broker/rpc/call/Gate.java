package io.millrace.broker.rpc.call;

import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicInteger;
import org.jspecify.annotations.Nullable;

/**
 * Checks every call of the public API. It refuses clients with a newer protocol, and new calls once the broker is
 * stopping. It also counts open calls. Calls of gRPC's own services (health, reflection) are not checked. Thread safe.
 */
public final class Gate implements ServerInterceptor {
    /**
     * The protocol version of this broker; 2 adds namespaces.
     * A client sends its own version; if it is missing, this one is assumed.
     */
    public static final int PROTOCOL = 2;

    static final Metadata.Key<String> PROTOCOL_KEY =
            Metadata.Key.of("millrace-protocol", Metadata.ASCII_STRING_MARSHALLER);

    public static final String OUR_SERVICES = "millrace.";

    private final Errors errors;
    private final int brokerId;
    private final CallSockets sockets;
    private final AtomicInteger openCalls = new AtomicInteger();
    private final Set<Runnable> streams = ConcurrentHashMap.newKeySet();
    private volatile boolean isStopping;

    public Gate(Errors errors, int brokerId, CallSockets sockets) {
        this.errors = errors;
        this.brokerId = brokerId;
        this.sockets = sockets;
    }

    /** Refuses new calls from now on, and asks open streams to end. */
    public void stop() {
        isStopping = true;
        streams.forEach(Runnable::run);
    }

    /** Registers a callback that runs once at a stop, perhaps at once, until {@link #forget}. */
    public void onStop(Runnable stream) {
        streams.add(stream);
        if (isStopping) {
            stream.run();
        }
    }

    public void forget(Runnable stream) {
        streams.remove(stream);
    }

    public boolean isStopping() {
        return isStopping;
    }

    public int openCalls() {
        return openCalls.get();
    }

    public Fault stoppingFault() {
        return Fault.of(
                ErrorCode.STOPPING,
                "broker/" + brokerId,
                "The broker is shutting down. Try another broker, or retry later.");
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (!call.getMethodDescriptor().getFullMethodName().startsWith(OUR_SERVICES)) {
            return next.startCall(call, headers);
        }
        Fault fault = isStopping ? stoppingFault() : protocolFault(headers.get(PROTOCOL_KEY));
        if (fault != null) {
            sockets.refused(call, headers, fault);
            call.close(Errors.status(fault.code()).withDescription(fault.message()), errors.trailers(fault));
            return new ServerCall.Listener<>() {};
        }
        openCalls.incrementAndGet();
        return new SimpleForwardingServerCallListener<>(next.startCall(call, headers)) {
            @Override
            public void onCancel() {
                openCalls.decrementAndGet();
                super.onCancel();
            }

            @Override
            public void onComplete() {
                openCalls.decrementAndGet();
                super.onComplete();
            }
        };
    }

    private static @Nullable Fault protocolFault(@Nullable String client) {
        if (client == null) {
            return null;
        }
        int version;
        try {
            version = Integer.parseInt(client);
        } catch (NumberFormatException e) {
            return Errors.invalid("", "The millrace-protocol header must be a number, not '" + client + "'.");
        }
        return version >= 1 && version <= PROTOCOL
                ? null
                : Fault.of(
                        ErrorCode.UNSUPPORTED_VERSION,
                        "",
                        "The client uses protocol version " + version + ", but this broker supports versions 1 to "
                                + PROTOCOL + ". Upgrade the broker, or use an older client.");
    }
}
