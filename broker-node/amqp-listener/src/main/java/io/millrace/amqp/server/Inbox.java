package io.millrace.amqp.server;

import io.millrace.amqp.state.Handshake;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.AmqpFrame;
import io.millrace.amqp.wire.AmqpFrameReader;
import io.millrace.amqp.wire.ReplyCode;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Upload;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.handler.codec.ByteToMessageDecoder;
import org.jspecify.annotations.Nullable;

/**
 * What one connection has received and not processed yet: unparsed bytes, and the memory of incomplete messages. A frame
 * is parsed only when it is its turn, and messages are charged as their bytes arrive. Used on the event loop.
 */
final class Inbox {
    private final AmqpConnection connection;
    private final Runnable onMemory;
    private final Runnable resume = this::resume;
    private final AmqpFrameReader frames = new AmqpFrameReader(Admission.LOGIN_BYTES);
    private ByteBuf unread = Unpooled.EMPTY_BUFFER;
    private boolean isDiscarding;

    /** Null while no message is incomplete. */
    private @Nullable Upload upload;

    private long expectedBytes;
    private boolean isWaitingForMemory;

    // A large frame that is incomplete, as far as it is charged:
    private int frameBytes;
    private int frameArrivedBytes;

    /** @param onMemory called when {@link #isWaitingForMemory} has become false */
    Inbox(AmqpConnection connection, Runnable onMemory) {
        this.connection = connection;
        this.onMemory = onMemory;
    }

    void limit(int maxFrame) {
        frames.limit(maxFrame);
    }

    /** Takes bytes from the socket, and releases them later. */
    void add(ByteBuf bytes) {
        if (isDiscarding) {
            bytes.release();
        } else {
            unread = ByteToMessageDecoder.MERGE_CUMULATOR.cumulate(
                    connection.socket().alloc(), unread, bytes);
        }
    }

    /** Returns whether the client asks for AMQP 0-9-1; null: more bytes are needed. */
    @Nullable
    Boolean protocol() {
        return frames.protocol(unread);
    }

    /**
     * Returns the next frame; null: more bytes are needed.
     *
     * @throws AmqpException if it is damaged; the rest is then discarded
     */
    @Nullable
    AmqpFrame next() {
        AmqpFrame frame;
        try {
            frame = frames.next(unread);
        } catch (AmqpException e) {
            discard();
            throw e;
        }
        if (frame == null) {
            compact();
            chargeFrame(frames.incompleteFrameBytes(unread));
        } else {
            releaseFrame();
        }
        return frame;
    }

    /** A few bytes of the next frame must not keep a large buffer allocated. */
    private void compact() {
        if (unread.readerIndex() > 0) {
            ByteBuf rest = unread.isReadable() ? unread.copy() : Unpooled.EMPTY_BUFFER;
            unread.release();
            unread = rest;
        }
    }

    private void chargeFrame(int size) {
        if (size > Admission.SMALL_BYTES && unread.readableBytes() > frameArrivedBytes) {
            if (frameBytes == 0) {
                frameBytes = size;
                expect(size);
            }
            int more = unread.readableBytes() - frameArrivedBytes;
            frameArrivedBytes += more;
            arrived(more);
        }
    }

    private void releaseFrame() {
        if (frameBytes > 0) {
            release(frameBytes, frameArrivedBytes);
            frameBytes = 0;
            frameArrivedBytes = 0;
        }
    }

    /** Drops the unparsed bytes, and all that follow. */
    void discard() {
        isDiscarding = true;
        unread.release();
        unread = Unpooled.EMPTY_BUFFER;
        releaseFrame();
    }

    // ---- memory of incomplete messages

    /** @throws AmqpException if the messages that arrive interleaved on the connection's channels are too large */
    void checkInterleaved() {
        if (expectedBytes > 2L * (connection.services().maxBodyBytes() + Handshake.MAX_FRAME)) {
            throw new AmqpException(
                    ReplyCode.RESOURCE_ERROR,
                    "too many large messages are being published concurrently on the channels of this connection");
        }
    }

    /** Notes the size of a message that begins to arrive. */
    void expect(long bytes) {
        expectedBytes += bytes;
        if (upload == null) {
            upload = connection
                    .services()
                    .admission()
                    .receive(
                            connection.caller(),
                            connection.services().publisher().receiveLane(),
                            bytes,
                            connection::evict);
        } else {
            upload.expect(bytes);
        }
    }

    void arrived(long bytes) {
        if (upload != null) {
            isWaitingForMemory = !upload.arrived(bytes, connection.loop(), resume);
        }
    }

    /** Notes that a message has other memory now, or is dropped. */
    void release(long expected, long arrived) {
        expectedBytes -= expected;
        if (upload != null && expectedBytes == 0) {
            upload.close();
            upload = null;
            if (isWaitingForMemory) {
                connection.loop().execute(resume);
            }
        } else if (upload != null) {
            upload.release(expected, arrived);
        }
    }

    /** Whether the socket must not be read. */
    boolean isWaitingForMemory() {
        return isWaitingForMemory;
    }

    private void resume() {
        isWaitingForMemory = false;
        onMemory.run();
    }
}
