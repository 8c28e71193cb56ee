package io.millrace.kafka.wire;

import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Grant;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.admission.Upload;
import io.millrace.broker.net.PartialRequest;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufAllocator;
import io.netty.buffer.Unpooled;
import java.nio.ByteBuffer;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Splits a connection's bytes into frames. A frame is charged as it arrives, and moves to the heap when it is complete
 * and admitted. Used on the connection's event loop only.
 */
final class FrameReceiver implements AutoCloseable {
    private static final int LENGTH_BYTES = 4;

    private final Admission admission;
    private final ByteBufAllocator allocator;
    private final Executor loop;
    private final Runnable onReady;
    private final Consumer<String> disconnect;
    private ByteBuf received = Unpooled.EMPTY_BUFFER;
    private @Nullable Arrival arrival;

    /** The frame that is being received. */
    private static final class Arrival {
        private final PartialRequest bytes;
        private final Upload upload;
        private final Caller caller;
        private boolean isPaused;
        private @Nullable Grant grant;
        private boolean isGranted;

        private Arrival(PartialRequest bytes, Upload upload, Caller caller) {
            this.bytes = bytes;
            this.upload = upload;
            this.caller = caller;
        }
    }

    /** @param onReady called on the loop when a wait for memory has ended */
    FrameReceiver(
            Admission admission,
            ByteBufAllocator allocator,
            Executor loop,
            Runnable onReady,
            Consumer<String> disconnect) {
        this.admission = admission;
        this.allocator = allocator;
        this.loop = loop;
        this.onReady = onReady;
        this.disconnect = disconnect;
    }

    /** Takes ownership of {@code bytes}. */
    void add(ByteBuf bytes) {
        if (received.isReadable()) {
            // Netty's cumulators would keep the bytes that were read already.
            ByteBuf joined = allocator.ioBuffer(received.readableBytes() + bytes.readableBytes());
            joined.writeBytes(received).writeBytes(bytes);
            bytes.release();
            received.release();
            received = joined;
        } else {
            received.release();
            received = bytes;
        }
    }

    /** Whether the length of the next frame has arrived, and {@code more} bytes of that frame. */
    boolean hasHeader(int more) {
        return arrival == null && received.readableBytes() >= LENGTH_BYTES + more;
    }

    int nextLength() {
        return received.getInt(received.readerIndex());
    }

    short nextApiKey() {
        return received.getShort(received.readerIndex() + LENGTH_BYTES);
    }

    /** Returns a view of the bytes that have arrived after the length of the next frame. */
    ByteBuffer peek() {
        return received.nioBuffer(received.readerIndex() + LENGTH_BYTES, received.readableBytes() - LENGTH_BYTES);
    }

    /** Starts to receive the frame of {@link #nextLength}, which the caller has checked. */
    void begin(Caller caller) {
        int length = received.readInt();
        arrival = new Arrival(
                new PartialRequest(allocator, length), admission.receive(caller, length, disconnect), caller);
    }

    /** Returns the frame that was begun; null while it waits for bytes or memory. */
    @Nullable
    Frame poll() {
        Arrival frame = arrival;
        if (frame == null || frame.isPaused) {
            return null;
        }
        if (!frame.bytes.isComplete() && received.isReadable()) {
            int count = frame.bytes.add(received);
            frame.isPaused = !frame.upload.arrived(count, loop, () -> {
                frame.isPaused = false;
                onReady.run();
            });
        }
        if (!received.isReadable()) {
            received.release(); // an idle connection holds no buffer
            received = Unpooled.EMPTY_BUFFER;
        }
        return frame.bytes.isComplete() ? admitted(frame) : null;
    }

    private @Nullable Frame admitted(Arrival frame) {
        if (frame.grant == null) {
            frame.grant = admission.admit(frame.caller, Lane.APPEND, frame.bytes.length(), loop, grant -> {
                frame.isGranted = true;
                if (frame.grant != null) {
                    onReady.run();
                }
            });
        }
        if (!frame.isGranted) {
            return null;
        }
        byte[] body = new byte[frame.bytes.length()];
        frame.bytes.moveTo(body, 0);
        frame.upload.close();
        arrival = null;
        return new Frame(ByteBuffer.wrap(body), frame.grant);
    }

    /** Whether a part of a frame has arrived, and it is the client's turn to send the rest. */
    boolean awaitsClient() {
        Arrival frame = arrival;
        return frame == null
                ? received.isReadable() && !hasHeader(Short.BYTES)
                : !frame.isPaused && !frame.bytes.isComplete();
    }

    /** Whether no byte of a further frame has arrived. */
    boolean isEmpty() {
        return arrival == null && !received.isReadable();
    }

    @Override
    public void close() {
        received.release();
        received = Unpooled.EMPTY_BUFFER;
        Arrival frame = arrival;
        arrival = null;
        if (frame != null) {
            frame.bytes.close();
            frame.upload.close();
            if (frame.grant != null) {
                frame.grant.close();
            }
        }
    }
}
