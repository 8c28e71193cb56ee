package io.millrace.broker.forward;

import io.grpc.Metadata;
import io.millrace.v1.FetchResponse;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * A fetch in progress. It waits without holding memory, becomes readable, and is then read. Thread safe; no method
 * blocks.
 */
public interface Reading {
    /** The size of the fields of a result without its batches. */
    int RESULT_BYTES = 64;

    /** The response header with the size of a Fetch stream's first response. */
    Metadata.Key<String> RESPONSE_BYTES = Metadata.Key.of("millrace-response-bytes", Metadata.ASCII_STRING_MARSHALLER);

    /** The failure of a read whose first batch is larger than allowed. Nothing was read, and the reading has ended. */
    final class TooLargeException extends RuntimeException {
        private static final long serialVersionUID = 1;

        private final int neededBytes;

        public TooLargeException(int neededBytes) {
            super(null, null, false, false);
            this.neededBytes = neededBytes;
        }

        public int neededBytes() {
            return neededBytes;
        }
    }

    /**
     * Starts the wait; called once. {@code onReadable} runs when {@link #read} may be called: on any thread, perhaps
     * before this returns.
     */
    void start(Runnable onReadable);

    /**
     * Reads the available records. Null: there are none yet, and the reading waits again; {@code onReadable} then runs
     * once more. The parts have the numbers of the request. The caller sets the request's id.
     *
     * @param allowedBytes the memory for batches, at least {@link #remoteBytes}. The read may fail with {@link TooLargeException}
     */
    CompletableFuture<@Nullable FetchResponse> read(int allowedBytes);

    /** Returns whether the read takes records from other brokers, once the reading is readable. */
    boolean isRemote();

    /** Returns the size of the answers that other brokers have ready. The rest of a read adapts to its memory. */
    int remoteBytes();

    /** Estimates the size of the whole answer, once the reading is readable. */
    long availableBytes();

    /**
     * Discards the answers that other brokers have ready, so that the read requests only what fits its memory. Before
     * {@link #start}, it means that no answers are prepared, which suits only a fetch that does not wait.
     */
    void rest();

    /** Ends the wait: the reading becomes readable with the available records. */
    void cutShort();

    /** Cancels the reading, since the answer is not needed any more. */
    void abandon();
}
