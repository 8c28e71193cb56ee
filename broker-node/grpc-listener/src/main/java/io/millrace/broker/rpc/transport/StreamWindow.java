package io.millrace.broker.rpc.transport;

import io.millrace.broker.buffer.ConnectionBuffers;
import io.netty.channel.ChannelHandlerContext;
import io.netty.handler.codec.http2.Http2CodecUtil;
import io.netty.handler.codec.http2.Http2Exception;
import io.netty.handler.codec.http2.Http2LocalFlowController;
import io.netty.handler.codec.http2.Http2Stream;

/**
 * The HTTP/2 flow-control window of one stream, which works like the receive buffer of a socket. It starts small. It
 * grows while the stream is busy and memory is plentiful, so that large requests need few round trips. Bytes that wait
 * in it, and the open part of a grown window, are charged to the connection. Used on the connection's thread.
 */
final class StreamWindow {
    static final int INITIAL_BYTES = Http2CodecUtil.DEFAULT_WINDOW_SIZE;

    /** In measurements this window helps a little with messages of a megabyte. */
    static final int MAX_BYTES = 8 << 20;

    private final ChannelHandlerContext context;
    private final Http2LocalFlowController controller;
    private final Http2Stream stream;
    private final ConnectionBuffers.Hold hold;

    /** The bytes that were consumed in this and in the previous tick. */
    private long recentBytes;

    private long earlierBytes;

    StreamWindow(
            ChannelHandlerContext context,
            Http2LocalFlowController controller,
            Http2Stream stream,
            ConnectionBuffers.Hold hold) {
        this.context = context;
        this.controller = controller;
        this.stream = stream;
        this.hold = hold;
    }

    /** Lets the client send this many more bytes, or more if the window grows. */
    void consume(int bytes) throws Http2Exception {
        recentBytes += bytes;
        hold.progress();
        int size = controller.initialWindowSize(stream);
        long wanted = Math.min(MAX_BYTES, 4 * (recentBytes + earlierBytes));
        int next = wanted <= INITIAL_BYTES ? INITIAL_BYTES : (int) Math.min(wanted, hold.spareBytes());
        if (next <= INITIAL_BYTES || (next > size && !hold.tryResizeSpare(Math.max(next, promisedBytes())))) {
            next = INITIAL_BYTES;
        }
        int open = controller.windowSize(stream);
        if (next != size) {
            controller.incrementWindowSize(stream, next - size);
        }
        controller.consumeBytes(stream, bytes);
        if (controller.windowSize(stream) != open) {
            context.flush();
        }
    }

    /**
     * Updates the charge. A window cannot be taken back, so that of an idle stream is only charged again when the stream
     * uses it.
     *
     * @param waitingBytes the received bytes that no grant covers
     * @return false: there is no memory for them
     */
    boolean charge(int waitingBytes) {
        return (isWide() && hold.tryResizeSpare(Math.max(waitingBytes, promisedBytes())))
                || hold.tryResize(waitingBytes);
    }

    /** Whether the window has grown, and was used recently. {@link #tick} must then be called. */
    boolean isWide() {
        return recentBytes + earlierBytes > 0 && promisedBytes() > INITIAL_BYTES;
    }

    private int promisedBytes() {
        return Math.max(
                controller.initialWindowSize(stream),
                controller.windowSize(stream) + controller.unconsumedBytes(stream));
    }

    /** Lets the window shrink, so that a throttled stream keeps its backlog in the client. */
    void narrow() {
        recentBytes = 0;
        earlierBytes = 0;
    }

    void tick() {
        earlierBytes = recentBytes;
        recentBytes = 0;
    }

    void close() {
        hold.close();
    }
}
