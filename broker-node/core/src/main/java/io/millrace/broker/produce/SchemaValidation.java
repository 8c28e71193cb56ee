package io.millrace.broker.produce;

import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.protocol.Faults;
import io.millrace.record.SchemaIds;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiPredicate;
import java.util.function.LongSupplier;

/**
 * Checks that the schema IDs of a batch are registered under the subject of its topic. An ID is refused only after the
 * registry has caught up, because another broker may just have assigned it. Thread safe; does not block.
 */
public final class SchemaValidation {
    private static final CompletableFuture<Boolean> VALID = CompletableFuture.completedFuture(true);

    private final LongSupplier nanos;
    private volatile CachedIds cached = (namespace, subject, id) -> false;
    private volatile CurrentIds current =
            namespace -> CompletableFuture.failedFuture(Faults.unavailable("", "The broker is starting."));

    /** The IDs that the registry has in memory. It must not block. */
    public interface CachedIds {
        boolean contains(Namespace namespace, String subject, int id);
    }

    /** Loads all pairs of subject and ID that were registered before the call. It must not block, and has a timeout. */
    public interface CurrentIds {
        CompletableFuture<BiPredicate<String, Integer>> load(Namespace namespace);
    }

    public SchemaValidation(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /** Connects the registry, which starts after the core. */
    public void use(CachedIds cachedIds, CurrentIds currentIds) {
        cached = cachedIds;
        current = currentIds;
    }

    /** The future fails with INVALID_RECORD, or with a retriable fault if the schemas cannot be read. */
    CompletableFuture<?> check(Place place, SchemaIds ids, long deadlineNanos) {
        Namespace namespace = place.topic().namespace();
        String subject = place.topic().name() + "-value";
        if (ids.firstRecords().keySet().stream().allMatch(id -> cached.contains(namespace, subject, id))) {
            return VALID;
        }
        if (nanos.getAsLong() - deadlineNanos > 0) {
            return CompletableFuture.failedFuture(Faults.failed(
                    ErrorCode.DEADLINE_EXCEEDED,
                    place.resource(),
                    "The request timed out before its schema IDs were checked. Retry it."));
        }
        return current.load(namespace)
                .exceptionally(failure -> {
                    throw Faults.unavailable(
                            place.resource(),
                            "The batch's schema IDs cannot be checked, because _schemas cannot be read. "
                                    + Waiting.faultOf(failure, "").message());
                })
                .thenAccept(registered -> require(place, subject, ids, registered));
    }

    private static void require(Place place, String subject, SchemaIds ids, BiPredicate<String, Integer> registered) {
        for (Map.Entry<Integer, Integer> first : ids.firstRecords().entrySet()) {
            if (!registered.test(subject, first.getKey())) {
                throw Faults.failed(
                        ErrorCode.INVALID_RECORD,
                        place.resource(),
                        "Record " + first.getValue() + " in the batch has the schema ID " + first.getKey()
                                + ", which is not registered under the subject " + subject
                                + " (schema.validation=id). Register the schema there first.");
            }
        }
    }
}
