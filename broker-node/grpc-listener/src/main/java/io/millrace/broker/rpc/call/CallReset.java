package io.millrace.broker.rpc.call;

import io.grpc.Context;
import io.grpc.Metadata;
import io.grpc.ServerStreamTracer;
import io.grpc.Status;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * Ends a call and discards what the network has not sent of it. A normal error would be the stream's last message, and
 * would wait until all earlier ones are sent. Thread safe.
 */
public final class CallReset {
    private static final Context.Key<CallReset> KEY = Context.key("millrace-call-reset");

    private final Context.CancellableContext context;
    private volatile boolean isOver;

    private CallReset(Context.CancellableContext context) {
        this.context = context;
    }

    /** Adds a reset to the context of every call; must be registered at the server. */
    public static final class Tracer extends ServerStreamTracer.Factory {
        @Override
        public ServerStreamTracer newServerStreamTracer(String method, Metadata headers) {
            return new ServerStreamTracer() {
                private volatile @Nullable CallReset reset;

                @Override
                public Context filterContext(Context context) {
                    Context.CancellableContext own = context.withCancellation();
                    CallReset made = new CallReset(own);
                    reset = made;
                    return own.withValue(KEY, made);
                }

                @Override
                public void streamClosed(Status status) {
                    CallReset made = reset;
                    if (made != null) {
                        made.isOver = true;
                    }
                }
            };
        }
    }

    /** Returns the reset of the call whose handler runs on this thread. */
    public static CallReset ofCurrentCall() {
        return of(Context.current());
    }

    public static CallReset of(Context context) {
        CallReset reset = KEY.get(context);
        if (reset == null) {
            throw new IllegalStateException("This method must be called from a gRPC call handler");
        }
        return reset;
    }

    /**
     * Whether the network has ended the stream. The call's own listener is notified only after all events that are
     * queued before.
     */
    public boolean isOver() {
        return isOver;
    }

    /** Resets the call. The client receives a cancelled stream, and the call's cancel handler runs. */
    public void reset(String why) {
        // gRPC resets a call by itself for only one cause: an expired deadline.
        context.cancel(new TimeoutException(why));
    }
}
