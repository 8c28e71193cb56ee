package io.millrace.amqp.manage;

import io.millrace.amqp.server.Rights;
import io.millrace.amqp.state.Handshake;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.ClientMethod;
import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Grant;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.common.Futures;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.fields.Fields;
import io.millrace.fields.MalformedFieldException;
import io.millrace.protocol.Faults;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/** Runs the asynchronous operations of the listener for a thread that waits, and converts their errors to faults. */
public record BlockingCalls(Admission admission, LongSupplier nanos) {
    private static final Duration TIMEOUT = Duration.ofSeconds(40);

    private static final int MAX_NAME_BYTES = 255;

    /** Checks the permissions for a method, runs it, and reports it to the audit log. */
    <T> T run(Caller caller, ClientMethod method, String resource, Supplier<CompletableFuture<T>> work) {
        CompletableFuture<T> result = CompletableFuture.completedFuture(method)
                .thenCompose(any -> {
                    Rights.check(caller, Rights.of(method, UnaryOperator.identity()));
                    return Rights.audited(caller, method, UnaryOperator.identity(), work);
                })
                .exceptionallyCompose(
                        failure -> CompletableFuture.failedFuture(translated(Futures.unwrap(failure), resource)));
        return Waiting.await(result, resource, nanos.getAsLong() + TIMEOUT.toNanos(), nanos);
    }

    /** Runs synchronous code of the listener. */
    static <T> T translating(String resource, Supplier<T> work) {
        try {
            return work.get();
        } catch (AmqpException e) {
            throw faultOf(e, resource);
        } catch (MalformedFieldException e) {
            throw Faults.failed(ErrorCode.INVALID_REQUEST, resource, String.valueOf(e.getMessage()), e);
        }
    }

    private static Throwable translated(Throwable failure, String resource) {
        if (failure instanceof AmqpException refusal) {
            return faultOf(refusal, resource);
        }
        return failure instanceof MalformedFieldException
                ? Faults.invalid(resource, String.valueOf(failure.getMessage()))
                : failure;
    }

    private static FaultException faultOf(AmqpException refusal, String resource) {
        String message = String.valueOf(refusal.getMessage());
        return refusal.errorCode() == ErrorCode.UNKNOWN_OUTCOME
                ? Faults.unknown(refusal.errorCode(), resource, message)
                : Faults.failed(refusal.errorCode(), resource, message);
    }

    /** Waits for memory, or fails with OVERLOADED. */
    public Grant admit(Caller caller, Lane lane, long bytes) {
        return admission.await(caller, lane, bytes, nanos);
    }

    /** Refuses a table and names that no AMQP frame could carry. */
    static void checkEncodable(Map<String, @Nullable Object> table, String... names) {
        Arrays.stream(names).forEach(BlockingCalls::checkName);
        checkKeys(table);
        if (Fields.sorted(table).length > Handshake.MAX_FRAME - 1_024) {
            throw Faults.invalid(
                    "", "The arguments or properties do not fit into a frame of " + Handshake.MAX_FRAME + " bytes.");
        }
    }

    private static void checkKeys(@Nullable Object value) {
        if (value instanceof Map<?, ?> table) {
            table.keySet().forEach(key -> checkName(key.toString()));
            table.values().forEach(BlockingCalls::checkKeys);
        } else if (value instanceof List<?> array) {
            array.forEach(BlockingCalls::checkKeys);
        }
    }

    private static void checkName(String name) {
        byte[] bytes = name.getBytes(StandardCharsets.UTF_8);
        if (bytes.length > MAX_NAME_BYTES || !name.equals(new String(bytes, StandardCharsets.UTF_8))) {
            throw Faults.invalid(
                    "",
                    "Names and routing keys must be valid Unicode, with at most " + MAX_NAME_BYTES
                            + " bytes in UTF-8.");
        }
    }
}
