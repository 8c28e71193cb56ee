package io.millrace.schemas.rest;

import com.google.common.base.Ascii;
import com.google.common.base.Strings;
import com.google.common.primitives.Ints;
import com.google.protobuf.ByteString;
import io.millrace.broker.access.Caller;
import io.millrace.broker.http.HttpApi;
import io.millrace.broker.http.HttpCall;
import io.millrace.broker.http.HttpRoutes;
import io.millrace.broker.login.ClientLogins;
import io.millrace.broker.manage.JsonFields;
import io.millrace.broker.manage.JsonValues;
import io.millrace.broker.metadata.topic.NamespaceAdmin;
import io.millrace.broker.name.Namespace;
import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.schemas.registry.NamespaceThreads;
import io.millrace.schemas.registry.SchemaRegistry;
import io.millrace.schemas.state.RegistryError;
import io.millrace.schemas.state.RegistryException;
import java.net.InetAddress;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Passes the requests of the REST API to their endpoints, and formats results and errors. Thread safe. */
public final class RegistryApi implements HttpApi {
    public static final String PORT_NAME = "schema-registry";

    private static final String CONTENT_TYPE = "application/vnd.schemaregistry.v1+json";
    private static final Pattern SCHEMA_BY_ID = Pattern.compile("/schemas/ids/(\\d+)");
    private static final int MAX_RESPONSE_BYTES = 16 << 20;
    private static final int USUAL_LIST_BYTES = 4 << 20;
    private static final Duration MAX_QUEUED = Duration.ofSeconds(15);

    private final SchemaRegistry registry;
    private final NamespaceAdmin namespaces;
    private final ClientLogins logins;
    private final NamespaceThreads cachedReads;
    private final HttpRoutes<Function<RegistryRequest, Object>> routes = new HttpRoutes<>(
            "This path is not part of the schema registry of Millrace; see docs/reference/schema-registry-api.md.");

    /** @param cachedReads serves known IDs, which must not queue behind requests that wait for a leader */
    public RegistryApi(
            SchemaRegistry registry, NamespaceAdmin namespaces, ClientLogins logins, NamespaceThreads cachedReads) {
        this.registry = registry;
        this.namespaces = namespaces;
        this.logins = logins;
        this.cachedReads = cachedReads;
        routes.add("GET", "", request -> Map.of());
        new SchemaEndpoints(registry).addTo(routes);
        new SettingEndpoints(registry).addTo(routes);
    }

    @Override
    public String title() {
        return "schema registry";
    }

    /** A broker without users ignores credentials, which a program may still have for its previous registry. */
    @Override
    public boolean isAnonymous(HttpCall call) {
        return !logins.isPossible() || call.header("Authorization") == null;
    }

    @Override
    public CompletableFuture<Caller> login(String name, String password, InetAddress address) {
        return logins.login(name, password, address);
    }

    @Override
    public Executor executor(HttpCall call, Caller caller) {
        Caller requested = caller.in(namespace(call, caller));
        Caller inside = requested.mayEnter() && namespaces.exists(requested.namespace()) ? requested : caller;
        return needsLeader(call, inside) ? registry.executor(inside.namespace()) : cachedReads.of(inside.namespace());
    }

    private static Namespace namespace(HttpCall call, Caller caller) {
        String name = call.header("Millrace-Namespace");
        return name == null ? caller.namespace() : new Namespace(name).checked();
    }

    /** Load balancers check the root path, and must keep a broker that still serves cached IDs. */
    private boolean needsLeader(HttpCall call, Caller caller) {
        Matcher path = SCHEMA_BY_ID.matcher(call.path());
        Integer id = path.matches() ? Ints.tryParse(path.group(1)) : null;
        return id == null ? !call.path().equals("/") : !registry.cached(caller).exists(id);
    }

    @Override
    public long maxQueuedNanos() {
        return MAX_QUEUED.toNanos();
    }

    @Override
    public long reservedBytes(HttpCall call) {
        return call.path().matches("/+schemas/?") ? USUAL_LIST_BYTES : 0;
    }

    @Override
    public Response answer(HttpCall call, Caller caller, byte[] body) {
        var match = routes.find(call);
        RegistryRequest request = new RegistryRequest(
                namespaces.enter(caller, namespace(call, caller)),
                new JsonFields(match.variables()),
                new JsonFields(match.query()),
                body,
                Boolean.parseBoolean(call.header("Confluent-Accept-Unknown-Properties")));
        String accepted = Strings.nullToEmpty(call.header("Accept"));
        String type = accepted.contains("application/json") && !accepted.contains(CONTENT_TYPE)
                ? "application/json"
                : CONTENT_TYPE;
        try {
            return new Response(200, type, print(match.handler().apply(request)));
        } catch (RegistryException e) {
            return error(e.error().httpStatus(), e.error().code(), e.getMessage());
        }
    }

    private static ByteString print(Object result) {
        try {
            return result instanceof ByteString text ? text : JsonValues.print(result, MAX_RESPONSE_BYTES);
        } catch (FaultException e) {
            throw Faults.failed(
                    ErrorCode.INVALID_REQUEST,
                    "",
                    "The response exceeds " + MAX_RESPONSE_BYTES + " bytes. Request a page with 'offset' and 'limit'.",
                    e);
        }
    }

    @Override
    public Response error(int status, String reason) {
        return error(status, status, reason);
    }

    @Override
    public Response error(Fault fault) {
        int code = switch (fault.code()) {
            case UNAUTHENTICATED -> 401;
            case NOT_AUTHORIZED, UNKNOWN_NAMESPACE -> 40301;
            case INVALID_REQUEST -> 400;
            case BATCH_TOO_LARGE -> RegistryError.SCHEMA_TOO_LARGE.code();
            case QUOTA_EXCEEDED -> RegistryError.NOT_PERMITTED.code();
            case INTERNAL -> 500;
            default ->
                fault.code().isRetryable() || fault.effect() == Effect.UNKNOWN
                        ? 503
                        : RegistryError.NOT_PERMITTED.code();
        };
        return error(code < 1_000 ? code : code / 100, code, fault.message());
    }

    private static Response error(int status, int code, String message) {
        return new Response(
                status,
                CONTENT_TYPE,
                print(Map.of("error_code", code, "message", Ascii.truncate(message, 2_000, "..."))));
    }
}
