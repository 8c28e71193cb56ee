package io.millrace.client.produce;

/**
 * How many bytes, before compression, may await a response from one broker, so that the link carries them within the request timeout. It
 * starts small, grows while responses are fast, and shrinks when they are slow or missing. It uses no clock; for one
 * thread.
 */
final class LinkWindow {
    static final int FIRST_BYTES = 256 << 10;
    static final int MIN_BYTES = 16 << 10;
    private static final int MAX_BYTES = 1 << 30;
    private static final int MAX_DOUBLINGS = 3;

    private final long requestNanos;
    private int bytes = FIRST_BYTES;
    private int doublings;

    LinkWindow(long requestNanos) {
        this.requestNanos = requestNanos;
    }

    int bytes() {
        return bytes;
    }

    /** Returns the request timeout. It grows after a timeout, because a batch that may be stored cannot be split. */
    long timeoutNanos() {
        return requestNanos << doublings;
    }

    /** @param carriedBytes the request, and those that were pending when it was sent */
    void answered(long carriedBytes, long tookNanos) {
        if (tookNanos < requestNanos / 4) {
            bytes = (int) Math.min(MAX_BYTES, Math.max(bytes, 2 * carriedBytes));
            doublings = 0;
        } else if (tookNanos > requestNanos / 4 * 3) {
            shrink(carriedBytes / 2);
        }
    }

    /** Called when a stream has ended, while requests of this size have waited for this time. */
    void lost(long pendingBytes, long waitedNanos) {
        if (waitedNanos >= requestNanos / 2 && pendingBytes > MIN_BYTES) {
            shrink(pendingBytes / 4);
            doublings = Math.min(MAX_DOUBLINGS, doublings + 1);
        }
    }

    private void shrink(long toBytes) {
        bytes = (int) Math.max(MIN_BYTES, Math.min(bytes, toBytes));
    }
}
