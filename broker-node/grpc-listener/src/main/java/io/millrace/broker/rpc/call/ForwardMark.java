package io.millrace.broker.rpc.call;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.millrace.broker.forward.Forwarding;
import io.millrace.error.Fault;
import java.util.Objects;
import java.util.OptionalInt;
import java.util.regex.Pattern;

/**
 * Detects calls of clients that can reach only this broker: their metadata {@code millrace-forward} is "true". Thread
 * safe.
 */
public final class ForwardMark implements ServerInterceptor {
    static final Metadata.Key<String> HEADER = Metadata.Key.of("millrace-forward", Metadata.ASCII_STRING_MARSHALLER);

    private static final Metadata.Key<String> BROKER =
            Metadata.Key.of("millrace-broker", Metadata.ASCII_STRING_MARSHALLER);
    private static final Pattern BROKER_ID = Pattern.compile("[0-9]{1,9}");

    /** Set on such a call: the broker that its metadata {@code millrace-broker} names. */
    private static final Context.Key<OptionalInt> KEY = Context.key("millrace-forward");

    private static final Context.Key<Boolean> RELAYED = Context.keyWithDefault("millrace-relayed", false);

    private final Errors errors;

    public ForwardMark(Errors errors) {
        this.errors = errors;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        if (headers.containsKey(Forwarding.RELAYED)) {
            return Contexts.interceptCall(Context.current().withValue(RELAYED, true), call, headers, next);
        }
        if (!"true".equals(headers.get(HEADER))) {
            return next.startCall(call, headers);
        }
        String id = headers.get(BROKER);
        if (id != null && !BROKER_ID.matcher(id).matches()) {
            Fault fault = Errors.invalid("", "The millrace-broker header must be a numeric broker ID.");
            call.close(Errors.described(fault), errors.trailers(fault));
            return new ServerCall.Listener<>() {};
        }
        OptionalInt broker = id == null ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(id));
        return Contexts.interceptCall(Context.current().withValue(KEY, broker), call, headers, next);
    }

    /** Runs the handler of the current call as if its client had sent that metadata. */
    public static void runMarked(Runnable handler) {
        Context.current().withValue(KEY, OptionalInt.empty()).run(handler);
    }

    /** Whether the call whose handler runs on this thread is such a call. */
    public static boolean isOnCurrentCall() {
        return KEY.get() != null;
    }

    /** Whether another broker has forwarded the current unary call, so that it must not be forwarded again. */
    public static boolean isRelayed() {
        return RELAYED.get();
    }

    /** Returns the broker to which that call is to be forwarded, if the client names one. */
    public static OptionalInt brokerOfCurrentCall() {
        return Objects.requireNonNullElse(KEY.get(), OptionalInt.empty());
    }
}
