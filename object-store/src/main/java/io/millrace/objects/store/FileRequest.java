package io.millrace.objects.store;

import io.millrace.time.Time;
import java.nio.ByteBuffer;
import java.util.concurrent.CancellationException;
import org.jspecify.annotations.Nullable;

/**
 * The state that a caller shares with the thread that runs its request. Thread-safe. That thread copies the content
 * chunk by chunk and has no reference to it, so an abandoned request keeps only one chunk in memory.
 */
final class FileRequest {
    /** A file system works in real time, also while a test advances the broker's clock. */
    private static final Time TIME = Time.system();

    /** It is null once the request is abandoned. */
    private @Nullable ByteBuffer content;

    private long stepStartNanos;

    FileRequest() {
        this(ByteBuffer.allocate(0));
    }

    /** @param content the bytes to write, or the space for the bytes to read */
    FileRequest(ByteBuffer content) {
        this.content = content;
    }

    /** Reports progress. Throws {@link CancellationException} if the request is abandoned. */
    synchronized void nextStep() {
        var _ = content();
        stepStartNanos = TIME.nanos();
    }

    /** Returns the time since the last progress. */
    synchronized long stepNanos() {
        return TIME.nanos() - stepStartNanos;
    }

    synchronized int remaining() {
        return content().remaining();
    }

    /** Replaces the chunk's bytes with the next bytes of the content. */
    synchronized void take(ByteBuffer chunk) {
        chunk.clear().limit(Math.min(chunk.capacity(), remaining()));
        content().get(chunk.array(), chunk.arrayOffset(), chunk.limit());
    }

    /** Appends the chunk's remaining bytes to the content. */
    synchronized void append(ByteBuffer chunk) {
        content().put(chunk);
    }

    synchronized void abandon() {
        content = null;
    }

    private ByteBuffer content() {
        if (content == null) {
            throw new CancellationException("The request was abandoned");
        }
        return content;
    }
}
