package io.millrace.broker.access;

import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.StringJoiner;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** Receives the decisions about users, and the results of their changes, to record them. Thread safe; must not block. */
public interface Audit {
    Audit NONE = (caller, operation, resource, result) -> {};

    /** Called for each refusal and each change. Reads and writes of records are not reported. */
    void report(Caller caller, Operation operation, Resource resource, Result result);

    /** How a request has ended. The names, in lower case, are part of the audit log's format. */
    enum Outcome {
        /** The caller has the right. A {@link Change} was also made. */
        ALLOWED,
        /** The caller lacks the right. */
        REFUSED,
        /** The caller has the right, but the change was not made. */
        FAILED,
        /** The change may have been made, or may still be completed. */
        UNKNOWN
    }

    /**
     * The result of a request.
     *
     * @param detail the content of a change, without secrets; may be empty
     * @param error the name of the error code; empty: there is none
     */
    record Result(Outcome outcome, String detail, String error) {
        public static final Result ALLOWED = new Result(Outcome.ALLOWED, "", "");
        public static final Result REFUSED = new Result(Outcome.REFUSED, "", "");

        public static Result allowed(String detail) {
            return new Result(Outcome.ALLOWED, detail, "");
        }

        public static Result failed(String detail) {
            return new Result(Outcome.FAILED, detail, "");
        }

        /** @param fault null: the change was made */
        public static Result of(String detail, @Nullable Fault fault) {
            if (fault == null) {
                return allowed(detail);
            }
            // A change of several steps that loses a shard's leader is completed later, by the reconciliation.
            boolean mayHaveEffect = fault.effect() == Effect.UNKNOWN || fault.code() == ErrorCode.SHARD_UNAVAILABLE;
            return new Result(
                    mayHaveEffect ? Outcome.UNKNOWN : Outcome.FAILED,
                    detail,
                    fault.code().name());
        }

        /** Joins the results that differ only in their details, so that the partitions of a request take few lines. */
        public static List<Result> joined(Stream<Result> items) {
            Map<Result, StringJoiner> details = new LinkedHashMap<>();
            items.forEach(item -> details.computeIfAbsent(
                            new Result(item.outcome, "", item.error), any -> new StringJoiner(", "))
                    .add(item.detail));
            return details.entrySet().stream()
                    .map(one -> new Result(one.getKey().outcome, one.getValue().toString(), one.getKey().error))
                    .toList();
        }
    }
}
