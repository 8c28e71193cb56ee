package io.millrace.broker.rpc.call;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.millrace.broker.forward.Forwarding;
import io.millrace.error.Fault;
import java.util.OptionalInt;
import java.util.regex.Pattern;

/**
 * Marks the calls that this broker forwards to the leaders. These are all calls of clients, unless their metadata
 * {@code millrace-forward} is "false". A call that another broker has forwarded is not forwarded again. Thread safe.
 */
public final class ForwardMark implements ServerInterceptor {
    static final Metadata.Key<String> HEADER = Metadata.Key.of("millrace-forward", Metadata.ASCII_STRING_MARSHALLER);

    private static final Metadata.Key<String> BROKER =
            Metadata.Key.of("millrace-broker", Metadata.ASCII_STRING_MARSHALLER);
    private static final Pattern BROKER_ID = Pattern.compile("[0-9]{1,9}");

    /**
     * @param isRequested whether the client has sent the metadata, as one does that can reach only this broker
     * @param broker the one that the metadata {@code millrace-broker} names
     */
    private record Mark(boolean isRequested, OptionalInt broker) {}

    private static final Context.Key<Mark> KEY = Context.key("millrace-forward");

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
        String wanted = headers.get(HEADER);
        if (wanted == null ? headers.containsKey(Forwarding.CHARGED) : wanted.equalsIgnoreCase("false")) {
            return next.startCall(call, headers);
        }
        String id = headers.get(BROKER);
        if (id != null && !BROKER_ID.matcher(id).matches()) {
            Fault fault = Errors.invalid("", "The millrace-broker header must be a numeric broker ID.");
            call.close(Errors.described(fault), errors.trailers(fault));
            return new ServerCall.Listener<>() {};
        }
        OptionalInt broker = id == null ? OptionalInt.empty() : OptionalInt.of(Integer.parseInt(id));
        Mark mark = new Mark(wanted != null, broker);
        return Contexts.interceptCall(Context.current().withValue(KEY, mark), call, headers, next);
    }

    /** Runs the handler of the current call with forwarding, whatever its client has sent. */
    public static void runMarked(Runnable handler) {
        Context.current().withValue(KEY, new Mark(true, OptionalInt.empty())).run(handler);
    }

    /** Whether the call whose handler runs on this thread is forwarded. */
    public static boolean isOnCurrentCall() {
        return KEY.get() != null;
    }

    /** Whether the client of the current call has requested forwarding, rather than received it by default. */
    public static boolean isRequested() {
        Mark mark = KEY.get();
        return mark != null && mark.isRequested();
    }

    /** Whether another broker has forwarded the current unary call, so that it must not be forwarded again. */
    public static boolean isRelayed() {
        return RELAYED.get();
    }

    /** Returns the broker to which that call is to be forwarded, if the client names one. */
    public static OptionalInt brokerOfCurrentCall() {
        Mark mark = KEY.get();
        return mark == null ? OptionalInt.empty() : mark.broker();
    }
}
