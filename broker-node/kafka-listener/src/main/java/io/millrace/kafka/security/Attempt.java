package io.millrace.kafka.security;

import io.millrace.broker.access.Caller;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/** A login by one of SASL's mechanisms. */
interface Attempt {
    /**
     * Receives the next message of the client. The future fails with UNAUTHENTICATED or a retriable fault; an
     * IllegalArgumentException means that the message is not valid.
     */
    CompletableFuture<Step> receive(byte[] message);

    /** Whether the client can log in again with a newer token before this one expires. */
    default boolean isRenewable() {
        return false;
    }

    /**
     * The server's answer.
     *
     * @param caller null: the client has to send another message
     */
    record Step(byte[] answer, @Nullable Caller caller) {}
}
