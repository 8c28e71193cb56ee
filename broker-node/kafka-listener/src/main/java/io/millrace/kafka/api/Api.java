package io.millrace.kafka.api;

import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.metrics.ApiTimes;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;
import java.util.function.Supplier;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.Readable;
import org.jspecify.annotations.Nullable;

/**
 * An API of Kafka's protocol that this broker serves.
 *
 * @param lowest the first announced version
 * @param highest the last announced version
 * @param firstFlexible the first version whose headers have tagged fields
 * @param reader parses the body of a version
 * @param handler processes requests; a null response is not sent. Called on the connection's event loop: must not block
 */
public record Api(
        short key,
        short lowest,
        short highest,
        short firstFlexible,
        BiFunction<Readable, Short, ? extends ApiMessage> reader,
        Handler<ApiMessage> handler) {
    /** The key of ApiVersions, whose response header never has tagged fields. */
    public static final short API_VERSIONS = 18;

    public static final short PRODUCE = 0;

    public static final short SASL_HANDSHAKE = 17;
    public static final short SASL_AUTHENTICATE = 36;

    /** Processes one kind of request. */
    @FunctionalInterface
    public interface Handler<Q extends ApiMessage> {
        CompletableFuture<? extends @Nullable ApiMessage> answer(Q request, Call call);
    }

    @SuppressWarnings("unchecked") // The reader returns the type that the handler accepts.
    public static <Q extends ApiMessage> Api of(
            int key,
            int lowest,
            int highest,
            int firstFlexible,
            BiFunction<Readable, Short, Q> reader,
            Handler<Q> handler) {
        return new Api(
                (short) key, (short) lowest, (short) highest, (short) firstFlexible, reader, (Handler<ApiMessage>)
                        handler);
    }

    /** Whether a client may use the API before it has logged in. */
    public static boolean needsNoLogin(short key) {
        return key == API_VERSIONS || key == SASL_HANDSHAKE || key == SASL_AUTHENTICATE;
    }

    /** Returns the API with a handler that is measured. */
    Api measured(Supplier<ApiTimes> times) {
        return new Api(
                key,
                lowest,
                highest,
                firstFlexible,
                reader,
                (request, call) -> times.get().measure(name(request), () -> handler.answer(request, call)));
    }

    private static String name(ApiMessage request) {
        return request.getClass().getSimpleName().replace("RequestData", "");
    }

    public boolean serves(short version) {
        return lowest <= version && version <= highest;
    }

    public short requestHeaderVersion(short version) {
        return (short) (version >= firstFlexible ? 2 : 1);
    }

    public short responseHeaderVersion(short version) {
        return (short) (version >= firstFlexible && key != API_VERSIONS ? 1 : 0);
    }
}
