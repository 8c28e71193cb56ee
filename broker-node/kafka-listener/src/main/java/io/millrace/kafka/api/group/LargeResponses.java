package io.millrace.kafka.api.group;

import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Lane;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;

/**
 * Builds the responses with members or assignments once they have memory. Many connections can ask for the same megabytes
 * of a group, and each response has its own copy.
 */
final class LargeResponses {
    private LargeResponses() {}

    /**
     * @param bytes the size of the response
     * @throws io.millrace.error.FaultException OVERLOADED
     */
    static <T> CompletableFuture<T> build(KafkaCore core, Call call, long bytes, Supplier<T> response) {
        if (bytes <= Admission.SMALL_BYTES) {
            return CompletableFuture.completedFuture(response.get());
        }
        CompletableFuture<Void> granted = new CompletableFuture<>();
        // The group may replace these bytes meanwhile, and then does not count them any more.
        core.core().groups().classic().memory().holdUntil(granted, bytes);
        // The message and its serialized form exist at the same time.
        var _ = core.core().admission().admit(call.caller(), Lane.READ, 2 * bytes, Runnable::run, grant -> {
            call.held().add(grant);
            granted.complete(null);
        });
        return granted.thenApplyAsync(nothing -> response.get(), core.calls());
    }
}
