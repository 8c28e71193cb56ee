package io.millrace.amqp.state;

import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.ClientMethod.Publish;
import io.millrace.amqp.wire.ReplyCode;
import io.millrace.broker.net.PartialRequest;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The message that arrives on a channel: its method, its header, and the parts of its body. Memory is allocated for
 * received bytes only, whatever size the header claims. The body stays outside the heap until it is taken.
 */
public final class ContentAssembly {
    private static final byte[] NONE = {};

    private final ByteBufAllocator allocator;
    private @Nullable Publish method;
    private byte[] properties = NONE;

    /** Null before the header. */
    private @Nullable PartialRequest body;

    public ContentAssembly(ByteBufAllocator allocator) {
        this.allocator = allocator;
    }

    /** Whether a message has begun: no other method may follow before its last body frame. */
    public boolean isBegun() {
        return method != null;
    }

    public void begin(Publish publish) {
        method = publish;
    }

    /**
     * Takes the content header.
     *
     * @param maxBytes the maximum size of a body
     */
    public void header(long size, byte[] propertyBytes, int maxBytes) {
        if (method == null || body != null) {
            throw new AmqpException(
                    ReplyCode.UNEXPECTED_FRAME, "received a content header without a preceding basic.publish");
        }
        if (size < 0 || size > maxBytes) {
            drop();
            throw AmqpException.preconditionFailed("message size " + Long.toUnsignedString(size)
                    + " is larger than configured max size " + maxBytes + " (amqp.max-message-bytes)");
        }
        properties = propertyBytes;
        body = new PartialRequest(allocator, (int) size);
    }

    /** Takes a part of the body, and returns its size. */
    public int body(ByteBuf part) {
        if (body == null || part.readableBytes() > body.length() - body.arrived()) {
            throw new AmqpException(
                    ReplyCode.UNEXPECTED_FRAME,
                    "received a body frame without a content header, or beyond the declared body size");
        }
        return body.add(part);
    }

    public boolean isComplete() {
        return body != null && body.isComplete();
    }

    public Publish method() {
        return Objects.requireNonNull(method);
    }

    public byte[] properties() {
        return properties;
    }

    /** Returns the size of the properties and the whole body; 0 before the header. */
    public long expectedBytes() {
        return body == null ? 0 : (long) properties.length + body.length();
    }

    public int bodyBytes() {
        return body == null ? 0 : body.length();
    }

    public long arrivedBytes() {
        return body == null ? 0 : (long) properties.length + body.arrived();
    }

    /** Copies the complete body to the heap. Can be called once. */
    public byte[] takeBody() {
        PartialRequest complete = Objects.requireNonNull(body);
        byte[] bytes = new byte[complete.length()];
        complete.moveTo(bytes, 0);
        return bytes;
    }

    /** Drops what has arrived, and is then ready for the next message. */
    public void drop() {
        if (body != null) {
            body.close();
        }
        method = null;
        properties = NONE;
        body = null;
    }
}
