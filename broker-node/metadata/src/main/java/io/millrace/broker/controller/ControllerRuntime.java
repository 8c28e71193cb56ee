package io.millrace.broker.controller;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.broker.metadata.replica.MetadataLeadership;
import io.millrace.broker.metadata.replica.MetadataTerm;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a {@link Controller} for each term in which this broker leads the metadata. It stops the controller of one term
 * before it creates that of the next, and checks the term at each use. Thread safe.
 */
public final class ControllerRuntime<C extends Controller> implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(ControllerRuntime.class);

    private final MetadataLeadership leadership;
    private final Function<MetadataTerm, C> create;

    @GuardedBy("this")
    private @Nullable Running<C> running;

    @GuardedBy("this")
    private boolean isClosed;

    private record Running<C>(MetadataTerm term, C controller) {}

    /** @param create must not block */
    public ControllerRuntime(MetadataLeadership leadership, Function<MetadataTerm, C> create) {
        this.leadership = leadership;
        this.create = create;
    }

    /** Returns the controller of the current term, or nothing if this broker does not lead the metadata. */
    public Optional<C> current() {
        return Optional.ofNullable(refresh()).map(Running::controller);
    }

    /** Returns the controller for a request that was sent to the leader. Faults: NOT_LEADER. */
    public C require() {
        return current()
                .orElseThrow(() ->
                        Faults.failed(ErrorCode.NOT_LEADER, "shard/0", "This broker does not lead the metadata."));
    }

    /**
     * Returns a periodic task that does this work while this broker leads the metadata. A fault after the end of the term
     * does not count as a failure, because the next leader continues the work.
     */
    public Runnable task(Consumer<C> work) {
        return () -> {
            Running<C> now = refresh();
            if (now == null) {
                return;
            }
            try {
                work.accept(now.controller());
            } catch (FaultException e) {
                if (now.term().isCurrent()) {
                    throw e;
                }
                LOG.debug(
                        "Term {} of the metadata ended during a controller's work",
                        now.term().number(),
                        e);
            }
        };
    }

    private synchronized @Nullable Running<C> refresh() {
        Running<C> last = running;
        if (last != null && (isClosed || !last.term().isCurrent())) {
            running = null;
            last.term().end();
            last.controller().stop();
        }
        if (running == null && !isClosed) {
            MetadataTerm term = leadership.currentTerm();
            running = term == null ? null : new Running<>(term, create.apply(term));
        }
        return running;
    }

    /** Ends the controller's term, and creates no further controller. Does not wait for work that is running. */
    @Override
    public synchronized void close() {
        isClosed = true;
        var _ = refresh();
    }
}
