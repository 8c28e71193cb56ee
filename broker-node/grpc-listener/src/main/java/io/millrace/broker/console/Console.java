package io.millrace.broker.console;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.Channel;
import io.grpc.Metadata;
import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.FairExecutor;
import io.millrace.broker.http.HttpCall;
import io.millrace.broker.http.Visitors;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.rpc.PublicMethods;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.transport.Transport;
import io.millrace.common.Futures;
import io.millrace.error.FaultException;
import io.millrace.v1.AccessServiceGrpc;
import io.millrace.v1.ErrorCode;
import io.millrace.v1.LoginRequest;
import java.io.IOException;
import java.security.SecureRandom;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Answers browsers' HTTP requests. {@code GET /} returns the console's files.
 * {@code POST /api/millrace.v1.Service/Method} returns the method's answer in JSON. A streaming method returns one
 * answer on each line. The header {@code Millrace-Broker} selects the broker that answers, if that matters. Where the
 * broker requires logins, programs send a token, and the console's pages a cookie. Thread safe.
 */
public final class Console implements Consumer<HttpCall> {
    private static final Logger LOG = LoggerFactory.getLogger(Console.class);

    private static final String API = "/api/";
    private static final String LOGIN = AccessServiceGrpc.getLoginMethod().getFullMethodName();
    private static final String LOGOUT = AccessServiceGrpc.getLogoutMethod().getFullMethodName();

    private static final String WHO_AM_I = AccessServiceGrpc.getWhoAmIMethod().getFullMethodName();
    private static final Metadata.Key<String> FORWARD =
            Metadata.Key.of("millrace-forward", Metadata.ASCII_STRING_MARSHALLER);

    /** The console's pages send this header with each call. Pages of other sites cannot. */
    private static final String PAGE = "Millrace-Console";

    /** Selects the namespace of a call. */
    private static final String NAMESPACE = "Millrace-Namespace";

    /** Maximum number of threads for large requests and responses. The others stay free for small ones. */
    private static final int BULK_THREADS = 3;

    private final JsonCalls calls;
    private final BrokerChannels brokers;
    private final Executor executor;
    private final ConsoleSessions sessions;
    private final JsonRequests requests;
    private final JsonCall.Shared shared;
    private final String consoleKey;
    private final List<String> hosts;

    /**
     * @param api what the broker serves
     * @param hosts the setting {@code http.console-hosts}
     * @param executor checks logins, parses and prints
     */
    public Console(PublicMethods api, BrokerChannels brokers, List<String> hosts, Executor executor) {
        this.calls = new JsonCalls(api.all());
        this.sessions = new ConsoleSessions(api.logins(), new SecureRandom());
        this.brokers = brokers;
        this.executor = executor;
        Executor bulk = new FairExecutor(executor, BULK_THREADS).newQueue();
        this.requests = new JsonRequests(api.admission(), executor, bulk);
        this.shared = new JsonCall.Shared(api.admission(), sessions, executor, bulk);
        this.consoleKey = api.consoleKey();
        this.hosts = List.copyOf(hosts);
    }

    /** Answers a request on the executor's threads. */
    @Override
    public void accept(HttpCall exchange) {
        try {
            executor.execute(() -> answerOrAbort(exchange));
        } catch (RejectedExecutionException e) {
            LOG.debug("Dropped an HTTP request because the console's request queue is full", e);
            exchange.abort();
        }
    }

    private void answerOrAbort(HttpCall exchange) {
        try {
            answer(exchange);
        } catch (RuntimeException e) {
            fail(exchange, e);
        }
    }

    private static void fail(HttpCall exchange, Throwable failure) {
        Throwable cause = Futures.unwrap(failure);
        if (cause instanceof FaultException e) {
            JsonAnswers.refuse(exchange, JsonAnswers.error(e.fault()));
            return;
        }
        if (cause instanceof IOException || cause instanceof RejectedExecutionException) {
            LOG.debug("Failed to read an HTTP request: {}", cause.toString());
        } else {
            LOG.error("Unexpected error while handling a console request", failure);
        }
        exchange.abort();
    }

    private void answer(HttpCall exchange) {
        // Prevents scripts in records from running, and other pages from showing the console in a frame.
        exchange.set(
                "Content-Security-Policy",
                "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self';"
                        + " base-uri 'none'; form-action 'none'; frame-ancestors 'none'");
        exchange.set("X-Content-Type-Options", "nosniff");
        exchange.set("Referrer-Policy", "no-referrer");
        exchange.set("Cache-Control", "no-store");
        String path = exchange.path();
        boolean isCall = path.startsWith(API) && !path.endsWith(".js"); // the console has modules in api/
        Visitors.Visit visit = Visitors.Visit.of(exchange);
        String refusal;
        if (sessions.isRequired()) {
            refusal = isCall
                    ? Visitors.refusalOfCall(visit, exchange.isSecured(), exchange.header(PAGE) != null)
                    : null; // the pages are public
        } else {
            refusal = Visitors.refusal(visit, exchange.localPort(), hosts);
        }
        if (refusal != null) {
            send(exchange, 403, "text/plain; charset=utf-8", refusal);
        } else if (isCall) {
            call(exchange, path.substring(API.length()));
        } else {
            page(exchange, path);
        }
    }

    private static void page(HttpCall exchange, String path) {
        Pages.Page page = Pages.at(path);
        if (!exchange.method().equals("GET")) {
            send(exchange, 405, "text/plain; charset=utf-8", "Only GET is allowed.\n");
        } else if (page == null) {
            send(exchange, 404, "text/plain; charset=utf-8", "Page not found. The console is at / .\n");
        } else {
            exchange.answer(200, page.type(), page.content());
        }
    }

    private void call(HttpCall exchange, String name) {
        String type = exchange.header("Content-Type");
        if (!exchange.method().equals("POST") || type == null || !type.startsWith("application/json")) {
            refuse(exchange, 405, "API calls must use POST with the content type application/json.");
            return;
        }
        JsonCalls.Method method = calls.find(name);
        if (method == null) {
            refuse(
                    exchange,
                    404,
                    "Method " + name + " does not exist, or uses client streaming, which is not available over HTTP.");
            return;
        }
        boolean isPage = exchange.header(PAGE) != null;
        if (isPage && name.equals(LOGIN)) {
            Caller anonymous = Caller.anonymous(exchange.remote().getAddress().getHostAddress());
            then(exchange, requests.read(exchange, anonymous, true, method.request()), login -> begin(exchange, login));
            return;
        }
        Caller caller = in(exchange.header(NAMESPACE), sessions.caller(exchange, isPage));
        if (isPage && name.equals(LOGOUT)) {
            sessions.end(exchange, caller);
            send(exchange, 200, JsonAnswers.TYPE, "{}");
            return;
        }
        boolean lacksLogin = sessions.isRequired() && caller.user().isEmpty();
        if (lacksLogin && !name.equals(LOGIN) && !name.equals(WHO_AM_I)) {
            throw Callers.loginRequired();
        }
        Channel broker = broker(exchange.header("Millrace-Broker"));
        if (broker == null) {
            refuse(exchange, 400, "The Millrace-Broker header is not the ID of a broker in this cluster.");
            return;
        }
        Metadata headers = new Metadata();
        headers.put(FORWARD, "true"); // a browser can reach only this broker
        headers.put(Transport.CONSOLE, consoleKey);
        then(exchange, requests.read(exchange, caller, lacksLogin, method.request()), request -> {
            sessions.requireValid(caller); // the client decides how long its body takes
            new JsonCall(exchange, method, caller, broker, request.length, shared).start(request, headers);
        });
    }

    /** Continues with the result of a step, or answers with the failure of either. */
    private static <V> void then(HttpCall exchange, CompletableFuture<V> step, Consumer<V> next) {
        var _ = step.thenAccept(next).whenComplete((done, failure) -> {
            if (failure != null) {
                fail(exchange, failure);
            }
        });
    }

    /** Returns the caller in the requested namespace. The broker that answers checks whether the caller may use it. */
    private static Caller in(@Nullable String requested, Caller caller) {
        return requested == null ? caller : caller.in(new Namespace(requested).checked());
    }

    /** Answers once the password is checked, and needs no thread until then. The page receives no token. */
    private void begin(HttpCall exchange, byte[] login) {
        LoginRequest request;
        try {
            request = LoginRequest.parseFrom(login);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalStateException("Failed to parse a serialized login request", e);
        }
        var _ = sessions.begin(exchange, request.getUser(), request.getPassword())
                .whenComplete((done, failure) -> {
                    if (failure == null) {
                        send(exchange, 200, JsonAnswers.TYPE, "{}");
                    } else {
                        JsonAnswers.refuse(exchange, JsonAnswers.error(Waiting.faultOf(failure, "")));
                    }
                });
    }

    /** Returns the connection to the selected broker; null: there is no such broker. */
    private @Nullable Channel broker(@Nullable String id) {
        if (id == null) {
            return brokers.here();
        }
        try {
            return brokers.to(Integer.parseInt(id));
        } catch (NumberFormatException e) {
            return null;
        }
    }

    private static void refuse(HttpCall exchange, int status, String message) {
        exchange.answer(
                status,
                JsonAnswers.TYPE,
                JsonAnswers.printError(JsonAnswers.error(ErrorCode.INVALID_REQUEST, message)));
    }

    private static void send(HttpCall exchange, int status, String type, String text) {
        exchange.answer(status, type, ByteString.copyFromUtf8(text));
    }
}
