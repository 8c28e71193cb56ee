package io.millrace.broker.console;

import com.google.protobuf.Message;
import io.grpc.MethodDescriptor;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.millrace.v1.EraseRecordsRequest;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The methods of the public API that can be called with JSON: each one with a single request, by its full name. There is
 * no list of them here: it comes from the services. Immutable.
 */
final class JsonCalls {
    private static final Duration TIMEOUT = Duration.ofSeconds(30);
    private static final Duration ERASURE_TIMEOUT = Duration.ofDays(1);

    private final Map<String, Method> methods = new HashMap<>();

    /** @param grpc transports the messages unparsed, since their parsed forms need a grant */
    record Method(MethodDescriptor<byte[], byte[]> grpc, Message request, Message response) {
        boolean isStream() {
            return grpc.getType() == MethodType.SERVER_STREAMING;
        }

        /** An erasure limits its own waits, and its receipt exists only as its last response. */
        Duration timeout() {
            return request instanceof EraseRecordsRequest ? ERASURE_TIMEOUT : TIMEOUT;
        }
    }

    /** @param offered all methods; those with a stream of requests are ignored */
    JsonCalls(Collection<MethodDescriptor<?, ?>> offered) {
        Unparsed unparsed = new Unparsed();
        for (MethodDescriptor<?, ?> method : offered) {
            if (method.getType().clientSendsOneMessage()) {
                methods.put(
                        method.getFullMethodName(),
                        new Method(
                                method.toBuilder(unparsed, unparsed).build(),
                                prototype(method.getRequestMarshaller()),
                                prototype(method.getResponseMarshaller())));
            }
        }
    }

    private static Message prototype(MethodDescriptor.Marshaller<?> marshaller) {
        return (Message) Objects.requireNonNull(((PrototypeMarshaller<?>) marshaller).getMessagePrototype());
    }

    @Nullable
    Method find(String name) {
        return methods.get(name);
    }

    private static final class Unparsed implements MethodDescriptor.Marshaller<byte[]> {
        @Override
        public InputStream stream(byte[] message) {
            return new ByteArrayInputStream(message);
        }

        @Override
        public byte[] parse(InputStream stream) {
            try {
                // Brokers do not compress their responses, so the stream knows its length.
                byte[] message = new byte[stream.available()];
                stream.readNBytes(message, 0, message.length);
                return message;
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }
}
