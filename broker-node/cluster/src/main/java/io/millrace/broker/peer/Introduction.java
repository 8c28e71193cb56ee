package io.millrace.broker.peer;

import io.millrace.broker.cluster.Member;

/** What this broker reports about itself to other brokers, and which of them have called it. Thread safe. */
public interface Introduction {
    Member self();

    /** Sets what this broker reports about itself from now on. */
    void introduce(Member member);

    Callers callers();
}
