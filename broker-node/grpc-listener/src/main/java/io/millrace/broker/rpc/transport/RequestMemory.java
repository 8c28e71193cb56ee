package io.millrace.broker.rpc.transport;

import io.grpc.Context;
import io.millrace.broker.admission.Grant;
import io.millrace.broker.buffer.ConnectionBuffers;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The memory of the request that a service is processing. It is released when the service's handler returns, unless the
 * handler takes it. Used by the call's serial thread; {@link #keep} by any.
 */
public final class RequestMemory {
    static final Context.Key<RequestMemory> KEY = Context.key("millrace-request-memory");

    private final ConnectionBuffers.Account buffers;
    private final Runnable disconnect;
    private @Nullable Grant grant;

    RequestMemory(ConnectionBuffers.Account buffers, Runnable disconnect) {
        this.buffers = buffers;
        this.disconnect = disconnect;
    }

    /** Returns that of the call whose handler runs on this thread. */
    public static RequestMemory ofCurrentCall() {
        return Objects.requireNonNull(KEY.get(), "This method must be called from a gRPC call handler");
    }

    /** Starts the work of the current unary call, and keeps the memory of its request until that work has ended. */
    public static <A> CompletableFuture<A> keptDuring(Supplier<CompletableFuture<A>> work) {
        Grant grant = ofCurrentCall().take();
        return CompletableFuture.completedFuture(work)
                .thenCompose(Supplier::get)
                .whenComplete((response, failure) -> grant.close());
    }

    void set(Grant next) {
        release();
        grant = next;
    }

    /** Returns the size of the current request; 0: there is none. */
    public long bytes() {
        return grant == null ? 0 : grant.bytes();
    }

    /** Takes the grant of the current request, for work that ends without the client's help. The caller closes it. */
    public Grant take() {
        Grant taken = Objects.requireNonNull(grant, "Cannot take the request's memory: no gRPC request is in progress");
        grant = null;
        return taken;
    }

    /**
     * Charges memory to the connection that stays for as long as the client likes, such as a request that waits for
     * records. The caller closes the hold. If others need the memory, the call is reset after the stall time.
     *
     * @throws io.millrace.error.FaultException OVERLOADED
     */
    public ConnectionBuffers.Hold keep(long bytes) {
        ConnectionBuffers.Hold hold = buffers.hold(disconnect);
        if (!hold.tryResize(bytes)) {
            throw overloaded().asException();
        }
        return hold;
    }

    static Fault overloaded() {
        return Fault.of(
                ErrorCode.OVERLOADED,
                "",
                "The broker's memory limit for queued requests has been reached. Try again with fewer"
                        + " concurrent calls.");
    }

    void release() {
        if (grant != null) {
            take().close();
        }
    }
}
