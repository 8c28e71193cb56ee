package io.millrace.broker.console;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.util.JsonFormat;
import io.grpc.Channel;
import io.millrace.broker.access.Caller;
import io.millrace.broker.http.HttpCall;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.rpc.PublicMethods;
import io.millrace.error.Fault;
import io.millrace.error.FaultCodec;
import io.millrace.error.FaultException;
import io.millrace.v1.AccessServiceGrpc;
import io.millrace.v1.ErrorCode;
import io.millrace.v1.ErrorDetail;
import io.millrace.v1.LoginRequest;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.security.SecureRandom;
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

    /** The console's pages send this header with each call. Pages of other sites cannot. */
    private static final String PAGE = "Millrace-Console";

    /** Selects the namespace of a call. */
    private static final String NAMESPACE = "Millrace-Namespace";

    private final JsonCalls calls;
    private final BrokerChannels brokers;
    private final Executor executor;
    private final Sessions sessions;

    /**
     * @param api what the broker serves
     * @param executor runs calls, which block
     */
    public Console(PublicMethods api, BrokerChannels brokers, Executor executor) {
        this.calls = new JsonCalls(api.all());
        this.sessions = new Sessions(api.logins(), new SecureRandom());
        this.brokers = brokers;
        this.executor = executor;
    }

    /** Answers a request on the executor's threads. */
    @Override
    public void accept(HttpCall exchange) {
        try {
            executor.execute(() -> answerOrAbort(exchange));
        } catch (RejectedExecutionException e) {
            LOG.debug("Too many requests of browsers wait", e);
            exchange.abort();
        }
    }

    private void answerOrAbort(HttpCall exchange) {
        try {
            answer(exchange);
        } catch (IOException e) {
            LOG.debug("A browser did not take its answer: {}", e.getMessage());
            exchange.abort();
        } catch (RuntimeException e) {
            LOG.error("The console failed by a bug", e);
            exchange.abort();
        }
    }

    private void answer(HttpCall exchange) throws IOException {
        // Prevents scripts in records from running, and other pages from showing the console in a frame.
        exchange.set(
                "Content-Security-Policy",
                "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; connect-src 'self';"
                        + " base-uri 'none'; form-action 'none'; frame-ancestors 'none'");
        exchange.set("X-Content-Type-Options", "nosniff");
        exchange.set("Referrer-Policy", "no-referrer");
        exchange.set("Cache-Control", "no-store");
        String path = exchange.path();
        Visitors.Visit visit = new Visitors.Visit(
                exchange.remote().getAddress(),
                exchange.header("Host"),
                exchange.header("Origin"),
                exchange.header("Sec-Fetch-Site"),
                Visitors.PROXY_HEADERS.stream().anyMatch(name -> exchange.header(name) != null));
        String refusal;
        if (sessions.isRequired()) {
            refusal = path.startsWith(API)
                    ? Visitors.refusalOfCall(visit, exchange.isSecured(), exchange.header(PAGE) != null)
                    : null; // the pages are public
        } else {
            refusal = Visitors.refusal(visit, exchange.localPort());
        }
        if (refusal != null) {
            send(exchange, 403, "text/plain; charset=utf-8", refusal);
        } else if (path.startsWith(API)) {
            call(exchange, path.substring(API.length()));
        } else {
            page(exchange, path);
        }
    }

    private static void page(HttpCall exchange, String path) throws IOException {
        Pages.Page page = Pages.at(path);
        if (!exchange.method().equals("GET")) {
            send(exchange, 405, "text/plain; charset=utf-8", "GET only.\n");
        } else if (page == null) {
            send(exchange, 404, "text/plain; charset=utf-8", "There is no such page. The console is at / .\n");
        } else {
            send(exchange, 200, page.type(), page.content());
        }
    }

    private void call(HttpCall exchange, String method) throws IOException {
        String type = exchange.header("Content-Type");
        if (!exchange.method().equals("POST") || type == null || !type.startsWith("application/json")) {
            refuse(exchange, 405, "Calls are sent by POST, as application/json.");
            return;
        }
        if (!calls.has(method)) {
            refuse(exchange, 404, "There is no method " + method + " with a single request.");
            return;
        }
        boolean isPage = exchange.header(PAGE) != null;
        if (isPage && method.equals(LOGIN)) {
            begin(exchange);
            return;
        }
        Caller caller;
        try {
            caller = in(exchange.header(NAMESPACE), sessions.caller(exchange, isPage));
        } catch (FaultException e) {
            refuse(exchange, e.fault());
            return;
        }
        if (isPage && method.equals(LOGOUT)) {
            sessions.end(exchange, caller);
            send(exchange, 200, "application/json", "{}");
            return;
        }
        Channel broker = broker(exchange.header("Millrace-Broker"));
        if (broker == null) {
            refuse(exchange, 400, "The header Millrace-Broker names no broker of the cluster.");
            return;
        }
        Answer answer = new Answer(exchange, calls.isStream(method));
        JsonCalls.Sink whileLoggedIn = json -> {
            sessions.requireValid(caller);
            answer.take(json);
        };
        String request = new String(exchange.body(), StandardCharsets.UTF_8);
        try {
            answer.end(calls.call(method, broker, caller, request, calls.isStream(method) ? whileLoggedIn : answer));
        } catch (FaultException e) {
            answer.end(new FaultCodec(0).encode(e.fault()));
        }
    }

    /** Returns the caller in the requested namespace. The broker that answers checks whether the caller may use it. */
    private static Caller in(@Nullable String requested, Caller caller) {
        return requested == null ? caller : caller.in(new Namespace(requested).checked());
    }

    /** Answers once the password is checked, and needs no thread until then. The page receives no token. */
    private void begin(HttpCall exchange) throws IOException {
        LoginRequest.Builder request = LoginRequest.newBuilder();
        try {
            JsonFormat.parser().merge(new String(exchange.body(), StandardCharsets.UTF_8), request);
        } catch (InvalidProtocolBufferException e) {
            refuse(exchange, 400, "The request cannot be read.");
            return;
        }
        var unused = sessions.begin(exchange, request.getUser(), request.getPassword())
                .whenComplete((done, failure) -> {
                    try {
                        if (failure == null) {
                            send(exchange, 200, "application/json", "{}");
                        } else {
                            refuse(exchange, Waiting.faultOf(failure, ""));
                        }
                    } catch (IOException e) {
                        LOG.debug("A browser did not take its answer: {}", e.getMessage());
                        exchange.abort();
                    }
                });
    }

    private void refuse(HttpCall exchange, Fault fault) throws IOException {
        ErrorDetail error = new FaultCodec(0).encode(fault);
        send(exchange, Answer.status(error.getCode()), "application/json", calls.print(error));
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

    private void refuse(HttpCall exchange, int status, String message) throws IOException {
        send(exchange, status, "application/json", calls.print(JsonCalls.error(ErrorCode.INVALID_REQUEST, message)));
    }

    private static void send(HttpCall exchange, int status, String type, String text) throws IOException {
        send(exchange, status, type, text.getBytes(StandardCharsets.UTF_8));
    }

    private static void send(HttpCall exchange, int status, String type, byte[] content) throws IOException {
        exchange.answer(status, type, content);
    }

    /** Writes the answers of a call. The HTTP status is sent with the first answer, or with an error before it. */
    private final class Answer implements JsonCalls.Sink {
        private final HttpCall exchange;
        private final boolean isStream;
        private boolean isBegun;

        private Answer(HttpCall exchange, boolean isStream) {
            this.exchange = exchange;
            this.isStream = isStream;
        }

        @Override
        public void take(String json) throws IOException {
            if (isStream) {
                begin();
                line(json);
            } else {
                isBegun = true;
                send(exchange, 200, "application/json", json);
            }
        }

        private void begin() {
            if (!isBegun) {
                isBegun = true;
                exchange.begin(200, "application/x-ndjson");
            }
        }

        private void line(String json) throws IOException {
            exchange.write((json + "\n").getBytes(StandardCharsets.UTF_8));
        }

        private void end(@Nullable ErrorDetail error) throws IOException {
            if (error != null && !isBegun) {
                send(exchange, status(error.getCode()), "application/json", calls.print(error));
            } else if (isStream) {
                begin(); // the stream may have had no answers
                if (error != null) {
                    line(calls.print(error));
                }
                exchange.end();
            }
        }

        private static int status(ErrorCode code) {
            if (code == ErrorCode.UNAUTHENTICATED) {
                return 401;
            }
            if (code == ErrorCode.NOT_AUTHORIZED) {
                return 403;
            }
            int number = code.getNumber();
            return number >= ErrorCode.NOT_LEADER_VALUE && number < ErrorCode.PORT_IN_USE_VALUE ? 503 : 400;
        }
    }
}
