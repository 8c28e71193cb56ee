package io.millrace.amqp.http;

import com.google.common.base.Ascii;
import io.millrace.error.Fault;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** @param json null: there is no body */
record ApiResponse(int status, @Nullable Object json, Map<String, String> headers) {
    static final ApiResponse NO_CONTENT = new ApiResponse(204, null, Map.of());

    static ApiResponse ok(Object json) {
        return new ApiResponse(200, json, Map.of());
    }

    static ApiResponse declared(boolean isNew) {
        return new ApiResponse(isNew ? 201 : 204, null, Map.of());
    }

    static ApiResponse error(int status, String reason) {
        String error = switch (status) {
            case 400 -> "bad_request";
            case 401, 403 -> "not_authorised";
            case 404 -> "Object Not Found";
            case 405 -> "method_not_allowed";
            case 503 -> "service_unavailable";
            default -> "internal_error";
        };
        return new ApiResponse(
                status, Map.of("error", error, "reason", Ascii.truncate(reason, 2_000, "...")), Map.of());
    }

    static ApiResponse error(Fault fault) {
        int status = switch (fault.code()) {
            case UNAUTHENTICATED, NOT_AUTHORIZED -> 401;
            case UNKNOWN_NAMESPACE, UNKNOWN_EXCHANGE, UNKNOWN_QUEUE, UNKNOWN_CONNECTION -> 404;
            case INTERNAL -> 500;
            default -> fault.code().isRetryable() ? 503 : 400;
        };
        return error(status, fault.message());
    }
}
