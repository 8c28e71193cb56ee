package io.millrace.client;

import io.millrace.error.Fault;
import io.millrace.text.Addresses;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** The broker is not the shard's leader, and no leader was found before the timeout. Nothing was written. */
public final class NotLeaderException extends MillraceException {
    private static final long serialVersionUID = 1L;

    private final @Nullable String leader;

    NotLeaderException(Fault fault, @Nullable Throwable cause) {
        super(fault, cause);
        this.leader = fault.detail() instanceof Fault.Leader to ? Addresses.format(to.host(), to.port()) : null;
    }

    /** Returns the leader's {@code host:port}, if known. */
    public Optional<String> leader() {
        return Optional.ofNullable(leader);
    }
}
