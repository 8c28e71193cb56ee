package io.millrace.replication.call;

import java.nio.ByteBuffer;
import java.util.concurrent.CompletableFuture;
import java.util.function.IntPredicate;

/** Handles the calls of peers. Called on the network's threads, so it must be thread safe and not block. */
@FunctionalInterface
public interface CallHandler {
    /**
     * Handles a call.
     *
     * @param kind of the request, 0 to 126
     * @param request valid until this method returns
     * @return the answer; the message of a failure is sent to the caller
     */
    CompletableFuture<byte[]> handle(int kind, ByteBuffer request);

    /**
     * Handles a call whose request names its caller.
     *
     * @param isFrom whether the connection is that of a broker
     */
    default CompletableFuture<byte[]> handle(IntPredicate isFrom, int kind, ByteBuffer request) {
        return handle(kind, request);
    }
}
