package io.millrace.broker.http;

import com.google.common.base.Strings;
import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Grant;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.login.ClientLogins;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.common.Futures;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.protocol.Faults;
import java.io.IOException;
import java.net.InetAddress;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Authenticates the requests of an API, reserves their memory and sends its responses. The checks of host and origin
 * are those of the console. No thread waits for a client. Thread safe.
 */
public record ApiHandler(HttpApi api, ClientLogins logins, AllowedHosts hosts, Admission admission, LongSupplier nanos)
        implements Consumer<HttpCall> {
    private static final Logger LOG = LoggerFactory.getLogger(ApiHandler.class);

    /** The memory of a parsed body, as a multiple of its size. */
    private static final int PARSED_FACTOR = 8;

    @Override
    public void accept(HttpCall call) {
        call.set("Content-Security-Policy", "default-src 'none'; frame-ancestors 'none'");
        call.set("X-Content-Type-Options", "nosniff");
        call.set("Cache-Control", "no-store");
        Visitors.Visit visit = Visitors.Visit.of(call);
        String refusal = logins.isRequired()
                ? Visitors.refusalOfCall(
                        visit, call.isSecured() || visit.address().isLoopbackAddress(), false)
                : hosts.refusal(visit, call.localPort());
        if (refusal != null) {
            refuse(call, api.error(403, "The " + api.title() + " has refused the request. " + refusal.strip()));
            return;
        }
        var _ = login(call).thenCompose(caller -> receive(call, caller)).whenComplete((done, failure) -> {
            if (failure != null) {
                fail(call, Futures.unwrap(failure));
            }
        });
    }

    private CompletableFuture<Caller> login(HttpCall call) {
        InetAddress address = call.remote().getAddress();
        if (!logins.isRequired() && api.isAnonymous(call)) {
            logins.missing(address);
            return CompletableFuture.completedFuture(Caller.anonymous(address.getHostAddress()));
        }
        String[] header = Strings.nullToEmpty(call.header("Authorization")).split(" +", 2);
        if (header.length == 2 && header[0].equalsIgnoreCase("Bearer")) {
            return logins.login(header[1], address);
        }
        String[] basic =
                (header.length == 2 && header[0].equalsIgnoreCase("Basic") ? decode(header[1]) : "").split(":", 2);
        return basic.length == 2
                ? api.login(basic[0], basic[1], address)
                : CompletableFuture.failedFuture(Faults.failed(
                        ErrorCode.UNAUTHENTICATED,
                        "",
                        "Authentication required. Send a user name and a password with HTTP Basic authentication."));
    }

    private static String decode(String base64) {
        try {
            return new String(Base64.getDecoder().decode(base64), StandardCharsets.UTF_8);
        } catch (IllegalArgumentException e) {
            return "";
        }
    }

    private CompletableFuture<Void> receive(HttpCall call, Caller caller) {
        call.loggedIn();
        Executor executor = api.executor(call, caller);
        CompletableFuture<HttpBody> received = call.receive(admission, caller);
        return received.thenCompose(body -> {
                    long queuedNanos = nanos.getAsLong();
                    return CompletableFuture.runAsync(() -> answer(call, caller, body, queuedNanos), executor);
                })
                .whenComplete((done, failure) -> {
                    var _ = received.thenAccept(HttpBody::close);
                });
    }

    private void answer(HttpCall call, Caller caller, HttpBody body, long queuedNanos) {
        if (nanos.getAsLong() - queuedNanos > api.maxQueuedNanos()) {
            throw Faults.failed(
                    ErrorCode.OVERLOADED,
                    "",
                    "The broker is overloaded: the request timed out in its queue, and was not processed. Retry later.");
        }
        if (!logins.isValid(caller)) { // the client decides how long its body takes
            throw Faults.failed(ErrorCode.UNAUTHENTICATED, "", "The credentials are no longer valid.");
        }
        Grant parsed = admission.await(caller, Lane.PARSED, (long) PARSED_FACTOR * body.size() + 1, nanos);
        try (parsed) {
            if (api.reservedBytes(call) > 0) {
                answerReserved(call, caller, body.toArray());
            } else {
                HttpApi.Response response = api.answer(call, caller, body.toArray());
                send(
                        call,
                        response,
                        admission.await(caller, Lane.READ, response.content().size() + 1L, nanos));
            }
        }
    }

    private void answerReserved(HttpCall call, Caller caller, byte[] body) {
        Grant memory = admission.await(caller, Lane.READ, api.reservedBytes(call), nanos);
        try {
            send(call, api.answer(call, caller, body), memory);
        } catch (RuntimeException e) {
            memory.close();
            throw e;
        }
    }

    private static void send(HttpCall call, HttpApi.Response response, Grant memory) {
        challenge(call, response);
        memory.settle(response.content().size());
        memory.awaitClient(why -> call.abort());
        var _ = call.answerGranted(response.status(), response.contentType(), response.content())
                .whenComplete((done, failure) -> memory.close());
    }

    private static void refuse(HttpCall call, HttpApi.Response response) {
        challenge(call, response);
        call.answer(response.status(), response.contentType(), response.content());
    }

    private static void challenge(HttpCall call, HttpApi.Response response) {
        if (response.status() == 401) {
            call.set("WWW-Authenticate", "Basic realm=\"Millrace\"");
        }
    }

    private void fail(HttpCall call, Throwable failure) {
        if (failure instanceof IOException || failure instanceof RejectedExecutionException) {
            LOG.debug("Dropped a request to the {}: {}", api.title(), failure.toString());
            call.abort();
        } else if (failure instanceof HttpRoutes.NoRouteException unknown) {
            refuse(call, api.error(unknown.status, String.valueOf(unknown.getMessage())));
        } else {
            Fault fault = Waiting.faultOf(failure, "");
            if (fault.code() == ErrorCode.INTERNAL) {
                LOG.error("Unexpected error while handling a request to the {}", api.title(), failure);
            }
            refuse(call, api.error(fault));
        }
    }
}
