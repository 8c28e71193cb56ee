package io.millrace.broker.rpc.fetch;

import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;

/** Serializes the responses of Subscribe and Read. gRPC copies them to its buffers before {@code onNext} returns. */
final class SubscribeReplies implements MethodDescriptor.Marshaller<SubscribeReply> {
    @Override
    public InputStream stream(SubscribeReply reply) {
        return new Outgoing(reply);
    }

    @Override
    public SubscribeReply parse(InputStream stream) {
        throw new UnsupportedOperationException("A server does not parse its responses");
    }

    @SuppressWarnings("InputStreamSlowMultibyteRead") // gRPC only drains it
    private static final class Outgoing extends InputStream implements KnownLength, Drainable {
        private final SubscribeReply reply;

        Outgoing(SubscribeReply reply) {
            this.reply = reply;
        }

        @Override
        public int available() {
            return reply.serializedSize();
        }

        @Override
        public int read() throws IOException {
            throw new IOException("A reply with encoded records can only be drained");
        }

        @Override
        public int drainTo(OutputStream target) throws IOException {
            int size = reply.serializedSize();
            reply.records().writeTo(target);
            reply.records().clear();
            reply.rest().writeTo(target);
            return size;
        }
    }
}
