package io.millrace.broker.rpc.call;

import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import java.util.random.RandomGenerator;
import java.util.regex.Pattern;

/**
 * Assigns an id to each call, to find its errors in the log. The id is the client's {@code millrace-request-id}, or
 * random. Thread safe.
 */
public record RequestId(RandomGenerator random) implements ServerInterceptor {
    static final Metadata.Key<String> HEADER = Metadata.Key.of("millrace-request-id", Metadata.ASCII_STRING_MARSHALLER);

    private static final Context.Key<String> KEY = Context.keyWithDefault("millrace-request-id", "");

    /** Ids of clients that are safe to log unchanged. */
    private static final Pattern FIT = Pattern.compile("[A-Za-z0-9._:-]{1,64}");

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        String sent = headers.get(HEADER);
        String id = sent != null && FIT.matcher(sent).matches() ? sent : Long.toHexString(random.nextLong());
        return Contexts.interceptCall(Context.current().withValue(KEY, id), call, headers, next);
    }

    /** Returns the id of the call whose handler runs on this thread; empty: there is no call. */
    static String ofCurrentCall() {
        return KEY.get();
    }
}
