package io.millrace.broker.http;

import com.google.protobuf.ByteString;
import io.millrace.broker.access.Caller;
import io.millrace.error.Fault;
import java.net.InetAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;

/** An API that an {@link ApiHandler} serves. Only {@link #answer} may block. Thread safe. */
public interface HttpApi {
    /** A complete response. */
    record Response(int status, String contentType, ByteString content) {}

    /** Returns the name for messages, such as "management API". */
    String title();

    /** Returns whether a request is served without a login, if the broker requires none. */
    boolean isAnonymous(HttpCall call);

    /** Checks the credentials of Basic authentication. */
    CompletableFuture<Caller> login(String name, String password, InetAddress address);

    Executor executor(HttpCall call, Caller caller);

    /** Returns how long a request may have waited for a thread. After that it is refused, as its client may have left. */
    default long maxQueuedNanos() {
        return Long.MAX_VALUE;
    }

    /** Returns the memory to reserve before the response is built, or 0 to request it afterwards. */
    long reservedBytes(HttpCall call);

    /** Answers a request, or throws a fault. */
    Response answer(HttpCall call, Caller caller, byte[] body);

    Response error(int status, String reason);

    Response error(Fault fault);
}
