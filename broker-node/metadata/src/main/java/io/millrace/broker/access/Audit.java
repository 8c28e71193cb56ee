package io.millrace.broker.access;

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
    }
}
