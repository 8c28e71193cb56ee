package io.millrace.replication.ratis;

/**
 * Signals that a replica's Raft group cannot continue. Nothing is damaged, so the replica may be reopened. For example,
 * Ratis 3.3.1 closes a new member that lags, when the leader fails. The configuration that the member knows does not
 * include it yet, so it assumes that it was removed.
 */
public final class ClosedByRaftException extends IllegalStateException {
    private static final long serialVersionUID = 1;

    ClosedByRaftException(String message) {
        super(message);
    }
}
