package io.millrace.broker.console;

import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Grant;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.http.HttpBody;
import io.millrace.broker.http.HttpCall;
import io.millrace.broker.rpc.transport.ParsedSize;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import java.io.IOException;
import java.io.Reader;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/**
 * Reads the JSON bodies of requests within their limits and their memory. No thread waits for a client or for a grant.
 * Thread safe.
 *
 * @param executor measures and parses small bodies
 * @param bulk does so for large ones
 */
record JsonRequests(Admission admission, Executor executor, Executor bulk) {
    /** The text exists as strings in the parser's tree, as fields, and in the binary format. */
    private static final int COPIES = 5;

    /** The parser's messages repeat the client's values. */
    private static final int MAX_REASON_CHARS = 500;

    /**
     * Returns the request in protobuf's binary format. Fails with INVALID_REQUEST, or with an {@link IOException} if the
     * connection is closed.
     *
     * @param lacksLogin whether the broker requires a login, and the caller has none
     */
    CompletableFuture<byte[]> read(HttpCall call, Caller caller, boolean lacksLogin, Message prototype) {
        if (lacksLogin && call.isLarge()) {
            return CompletableFuture.failedFuture(
                    Faults.invalid("", "Unauthenticated requests are limited to " + Admission.LOGIN_BYTES + " bytes."));
        }
        long limitBytes = lacksLogin ? Admission.LOGIN_BYTES : ParsedSize.limitBytes(admission);
        Executor threads = call.isLarge() ? bulk : executor;
        return call.receive(admission, caller)
                .thenCompose(body -> CompletableFuture.supplyAsync(
                                () -> measure(prototype, body.text(), limitBytes), threads)
                        .thenCompose(parsedBytes -> admit(caller, parsedBytes + (long) COPIES * body.size(), threads))
                        .thenApply(grant -> encode(prototype, body, grant))
                        .whenComplete((request, failure) -> body.close()));
    }

    private CompletableFuture<Grant> admit(Caller caller, long bytes, Executor threads) {
        CompletableFuture<Grant> granted = new CompletableFuture<>();
        admission.admit(caller, Lane.APPEND, bytes, threads, granted::complete);
        return granted;
    }

    /** The grant ends here, because the broker that gets the request needs one of the same lane. */
    private static byte[] encode(Message prototype, HttpBody body, Grant grant) {
        try (grant) {
            return parse(prototype, body.text()).toByteArray();
        }
    }

    /** Returns the memory of the objects that {@link #parse} will build. @throws FaultException INVALID_REQUEST */
    static long measure(Message prototype, Reader text, long limitBytes) {
        ParsedSize size = new ParsedSize(limitBytes);
        try {
            JsonSize.count(prototype.getDescriptorForType(), text, size);
        } catch (IOException e) {
            throw unreadable(e);
        }
        return size.bytes();
    }

    /** Parses a measured request. @throws FaultException INVALID_REQUEST */
    static Message parse(Message prototype, Reader text) {
        Message.Builder request = prototype.newBuilderForType();
        try {
            JsonFormat.parser().merge(text, request);
        } catch (IOException e) {
            throw unreadable(e);
        }
        return request.build();
    }

    private static FaultException unreadable(IOException cause) {
        String reason = String.valueOf(cause.getMessage());
        return Faults.invalid(
                "",
                "Failed to parse the request: "
                        + (reason.length() <= MAX_REASON_CHARS ? reason : reason.substring(0, MAX_REASON_CHARS) + "…"));
    }
}
