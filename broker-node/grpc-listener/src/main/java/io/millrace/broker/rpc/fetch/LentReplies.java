package io.millrace.broker.rpc.fetch;

import io.grpc.Drainable;
import io.grpc.KnownLength;
import io.grpc.MethodDescriptor;
import io.grpc.stub.StreamObserver;
import io.millrace.broker.rpc.call.FetchReply;
import io.millrace.v1.FetchServiceGrpc;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.CompositeByteBuf;
import io.netty.buffer.PooledByteBufAllocator;
import io.netty.buffer.UnpooledDirectByteBuf;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * Passes the pooled batches of a reply to the socket without a copy. gRPC takes only arrays from a marshaller. But it requests
 * a buffer from the connection's allocator for the length prefix, and sends all that this buffer then has. So the {@link
 * Allocator} returns a composite buffer, to which the marshaller adds the reply. If gRPC behaves differently, the marshaller
 * copies the batches.
 *
 * <p><b>A buffer that returns to the pool too early sends another client's records.</b> So each batch holds a reference to
 * the reply's buffers until Netty releases it, and the sender holds one until {@code onNext} has returned.
 */
public final class LentReplies implements MethodDescriptor.Marshaller<FetchReply> {
    private static final int PREFIX_BYTES = 5;
    private static final int COPY_BYTES = 16 << 10;

    /**
     * After a reset, a stalled socket can keep a whole reply without a grant. The pool has a fixed size, and this limits the
     * rest.
     */
    private static final int MAX_UNPOOLED_BYTES = 256 << 10;

    /** The reply whose prefix gRPC writes next on this thread. */
    private static final ThreadLocal<Outgoing> FRAMING = new ThreadLocal<>();

    /** The allocator of the gRPC port, with chunks of 16 MiB. */
    public static final class Allocator extends PooledByteBufAllocator {
        public Allocator(int arenas) {
            super(true, 0, arenas, 8 << 10, 11, 256, 64, false);
        }

        @Override
        public ByteBuf buffer(int bytes, int maxBytes) {
            Outgoing outgoing = FRAMING.get();
            if (outgoing == null) {
                return super.buffer(bytes, maxBytes);
            }
            FRAMING.remove();
            outgoing.frame = compositeDirectBuffer(Integer.MAX_VALUE);
            outgoing.frame.capacity(PREFIX_BYTES);
            return outgoing.frame;
        }
    }

    /** Sends a reply, and takes over its buffers. */
    static void send(FetchReply reply, StreamObserver<FetchReply> responses) {
        try {
            responses.onNext(reply);
        } finally {
            FRAMING.remove();
            reply.buffers().close();
        }
    }

    @Override
    public InputStream stream(FetchReply reply) {
        return reply.pooled().isEmpty()
                ? FetchServiceGrpc.getFetchMethod().streamResponse(reply.message())
                : new Outgoing(reply);
    }

    @Override
    public FetchReply parse(InputStream stream) {
        return FetchReply.of(FetchServiceGrpc.getFetchMethod().parseResponse(stream));
    }

    @SuppressWarnings("InputStreamSlowMultibyteRead") // gRPC only drains it
    private static final class Outgoing extends InputStream implements KnownLength, Drainable {
        private final FetchReply reply;
        private final int size;
        private @Nullable CompositeByteBuf frame;

        Outgoing(FetchReply reply) {
            this.reply = reply;
            this.size = reply.serializedSize();
        }

        /** gRPC requests the length directly before it writes the prefix. */
        @Override
        public int available() {
            if (frame == null && reply.message().getSerializedSize() <= MAX_UNPOOLED_BYTES) {
                FRAMING.set(this);
            }
            return size;
        }

        @Override
        public int read() throws IOException {
            throw new IOException("A reply with pooled buffers can only be drained");
        }

        @Override
        public int drainTo(OutputStream target) throws IOException {
            FRAMING.remove();
            if (frame != null
                    && frame.readableBytes() == PREFIX_BYTES
                    && frame.getByte(0) == 0
                    && frame.getInt(1) == size) {
                lendTo(frame);
            } else {
                copyTo(target);
            }
            return size;
        }

        private void lendTo(CompositeByteBuf whole) throws IOException {
            ByteArrayOutputStream fields = new ByteArrayOutputStream();
            reply.writeTo(fields, batches -> {
                moveTo(whole, fields);
                whole.addComponent(
                        true,
                        new LentBatches(whole.alloc(), batches, reply.buffers().retain()));
            });
            moveTo(whole, fields);
        }

        private static void moveTo(CompositeByteBuf whole, ByteArrayOutputStream fields) {
            if (fields.size() > 0) {
                whole.addComponent(
                        true, whole.alloc().directBuffer(fields.size()).writeBytes(fields.toByteArray()));
                fields.reset();
            }
        }

        private void copyTo(OutputStream target) throws IOException {
            byte[] piece = new byte[COPY_BYTES];
            reply.writeTo(target, batches -> {
                while (batches.hasRemaining()) {
                    int count = Math.min(piece.length, batches.remaining());
                    batches.get(piece, 0, count);
                    target.write(piece, 0, count);
                }
            });
        }
    }

    /** The reference is in each component, because Netty can take components out of a composite buffer. */
    private static final class LentBatches extends UnpooledDirectByteBuf {
        private final Runnable release;

        LentBatches(ByteBufAllocator allocator, ByteBuffer batches, Runnable release) {
            super(allocator, batches, batches.remaining());
            this.release = release;
        }

        @Override
        protected void deallocate() {
            super.deallocate();
            release.run();
        }
    }
}
