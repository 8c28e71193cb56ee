package io.millrace.broker.reassign;

import io.millrace.broker.admission.Grant;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.ImportRequest;
import io.millrace.internal.v1.ImportResponse;
import java.util.ArrayDeque;
import java.util.Queue;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * The imports of one reassignment that are in flight together. It keeps each until the target has applied it. After a
 * failure it takes no further imports, and repeats the remaining ones one at a time. Used by one thread.
 */
final class ImportWindow implements AutoCloseable {
    private final Link link;
    private final Queue<Entry> entries = new ArrayDeque<>();
    private long bytes;
    private long limitBytes;
    private boolean isRecovering;

    /** The way to the target's leader. */
    interface Link {
        /** Returns the memory to keep an import, or null if there is none to spare. */
        @Nullable
        Grant reserve(long bytes);

        /** Starts one attempt, which ends by a deadline. */
        CompletableFuture<Reply> send(ImportRequest request);

        /** Blocks until an attempt has ended, and throws its fault. */
        Reply await(CompletableFuture<Reply> attempt);
    }

    /** The response to one attempt. */
    record Reply(ImportRequest request, ImportResponse response, long tookNanos) {}

    private static final class Entry {
        final ImportRequest request;
        final Grant memory;

        /** Null once the outcome of the first attempt has been taken. */
        @Nullable
        CompletableFuture<Reply> firstAttempt;

        Entry(ImportRequest request, Grant memory, CompletableFuture<Reply> firstAttempt) {
            this.request = request;
            this.memory = memory;
            this.firstAttempt = firstAttempt;
        }
    }

    ImportWindow(Link link) {
        this.link = link;
    }

    int size() {
        return entries.size();
    }

    /** Takes over the limit that the target's leader has named in a response. */
    void resize(ImportResponse response) {
        limitBytes = response.getWindowBytes();
    }

    /** Sends an import without waiting for the response. Returns false if there is no room for it. */
    boolean offer(ImportRequest request) {
        int size = request.getSerializedSize();
        Grant memory = isRecovering || hasFailed() || bytes + size > limitBytes ? null : link.reserve(size);
        if (memory == null) {
            return false;
        }
        ImportRequest first =
                request.toBuilder().setOverlaps(!entries.isEmpty()).build();
        entries.add(new Entry(request, memory, link.send(first)));
        bytes += size;
        return true;
    }

    private boolean hasFailed() {
        return entries.stream()
                .anyMatch(entry -> entry.firstAttempt != null && entry.firstAttempt.isCompletedExceptionally());
    }

    /**
     * Waits for one attempt of the oldest import. Returns its reply, or null if the target has not confirmed it.
     *
     * @param timeMicros the current time of the source, for a repetition
     * @throws FaultException the fault of the attempt, unless the order of the imports can explain it
     */
    @Nullable
    Reply awaitOldest(long timeMicros) {
        Entry oldest = entries.element();
        CompletableFuture<Reply> first = oldest.firstAttempt;
        oldest.firstAttempt = null;
        try {
            Reply reply = link.await(
                    first != null
                            ? first
                            : link.send(oldest.request.toBuilder()
                                    .setTimeMicros(timeMicros)
                                    .build()));
            resize(reply.response());
            if (!reply.response().getAgain()) {
                removeOldest();
                return reply;
            }
            isRecovering = true;
        } catch (FaultException e) {
            isRecovering = true;
            // A first attempt may have overtaken its predecessor. A repetition is also refused if a later import is
            // applied already. If the reassignment has ended instead, the repetition of the last import shows that.
            if (e.fault().code() != ErrorCode.FENCED || (first == null && entries.size() == 1)) {
                throw e;
            }
            if (first == null) {
                removeOldest();
            }
        }
        return null;
    }

    private void removeOldest() {
        Entry oldest = entries.remove();
        oldest.memory.close();
        bytes -= oldest.request.getSerializedSize();
        isRecovering &= !entries.isEmpty();
    }

    /** Releases the memory. */
    @Override
    public void close() {
        while (!entries.isEmpty()) {
            removeOldest();
        }
    }
}
