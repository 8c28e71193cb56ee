package io.millrace.broker.rpc.call;

import io.grpc.Attributes;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Grpc;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.ServerTransportFilter;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Credential;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.forward.Forwarding;
import io.millrace.broker.forward.Origin;
import io.millrace.broker.login.Logins;
import io.millrace.broker.login.UnreadyClients;
import io.millrace.broker.metadata.topic.NamespaceAdmin;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.net.ConnectedClient;
import io.millrace.broker.net.PendingLogins;
import io.millrace.broker.quota.Tenant;
import io.millrace.broker.tls.ClientCertificate;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.tls.BrokerUri;
import io.millrace.v1.AccessServiceGrpc;
import io.millrace.v1.NamespaceServiceGrpc;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.SocketAddress;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Identifies the caller and the namespace of each call, and refuses calls without a login where the broker requires one. Thread safe. */
public final class Callers implements ServerInterceptor {
    private static final Context.Key<Caller> KEY = Context.keyWithDefault("millrace-caller", Caller.UNKNOWN);
    private static final Context.Key<ConnectedClient> CLIENT = Context.key("millrace-client");
    private static final Context.Key<Tenant> TENANT = Context.keyWithDefault("millrace-tenant", Tenant.EXEMPT);
    private static final Attributes.Key<ClientCertificate> CERTIFICATE = Attributes.Key.create("millrace-certificate");

    /** The same value in all calls of one client object, so that it can renew the login of its streams. */
    private static final Metadata.Key<String> LOGIN =
            Metadata.Key.of("millrace-login", Metadata.ASCII_STRING_MARSHALLER);

    private static final String LOGIN_METHOD =
            AccessServiceGrpc.getLoginMethod().getFullMethodName();
    private static final String LOGOUT_METHOD =
            AccessServiceGrpc.getLogoutMethod().getFullMethodName();
    private static final String WHO_AM_I = AccessServiceGrpc.getWhoAmIMethod().getFullMethodName();
    private static final String HEALTH = "grpc.health.";

    private final Logins logins;
    private final NamespaceAdmin namespaces;
    private final Admission admission;
    private final Predicate<ClientCertificate> isMember;
    private final Errors errors;
    private final UnreadyCalls unready;
    private final PendingLogins pending;
    private final CallSockets sockets;
    private final Set<OpenStream> streams = ConcurrentHashMap.newKeySet();
    private volatile BooleanSupplier hasCredentials = () -> false;

    /**
     * @param isMember whether a broker with this certificate may make calls for its clients
     * @param unready counts the calls that would be refused if logins were required
     */
    public Callers(
            Logins logins,
            NamespaceAdmin namespaces,
            Admission admission,
            Predicate<ClientCertificate> isMember,
            Errors errors,
            UnreadyClients unready,
            PendingLogins pending,
            CallSockets sockets) {
        this.sockets = sockets;
        this.pending = pending;
        this.unready = new UnreadyCalls(unready);
        this.logins = logins;
        this.namespaces = namespaces;
        this.admission = admission;
        this.isMember = isMember;
        this.errors = errors;
    }

    /** Makes refusals of logins final once the broker is registered. Before, it may lack users and tokens, so clients should retry. */
    public void started(BooleanSupplier isRegistered) {
        hasCredentials = isRegistered;
    }

    /** Returns the filter that reads the certificate of each connection once. It must be registered at the server. */
    public ServerTransportFilter certificates() {
        return new ServerTransportFilter() {
            @Override
            public Attributes transportReady(Attributes connection) {
                ClientCertificate shown = ClientCertificate.of(connection.get(Grpc.TRANSPORT_ATTR_SSL_SESSION));
                if (shown.broker() != BrokerUri.NONE && isMember.test(shown)) {
                    // A broker's connection carries the calls of many clients, with and without logins.
                    loggedIn(connection);
                }
                return connection.toBuilder().set(CERTIFICATE, shown).build();
            }
        };
    }

    private void loggedIn(Attributes connection) {
        SocketAddress local = connection.get(Grpc.TRANSPORT_ATTR_LOCAL_ADDR);
        SocketAddress remote = connection.get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR);
        if (local != null && remote != null) {
            pending.loggedIn(local, remote);
        }
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        String method = call.getMethodDescriptor().getFullMethodName();
        if (method.startsWith(HEALTH)) {
            return next.startCall(call, headers);
        }
        Caller caller;
        try {
            caller = caller(call, headers);
            if (logins.isRequired()
                    && caller.user().isEmpty()
                    && !method.equals(LOGIN_METHOD)
                    && !method.equals(WHO_AM_I)) {
                throw loginRequired();
            }
            if (!CutOffCalls.includes(method)) {
                logins.requireCurrent(caller);
            }
            caller = inNamespace(caller, method, headers.get(Origin.NAMESPACE));
        } catch (FaultException e) {
            Fault fault = !hasCredentials.getAsBoolean() && e.fault().code() == ErrorCode.UNAUTHENTICATED
                    ? Fault.of(
                            ErrorCode.SHARD_UNAVAILABLE,
                            "",
                            "The broker is starting and may not have loaded these credentials yet. Try again.")
                    : e.fault();
            sockets.refused(call, headers, fault);
            call.close(Errors.described(fault), errors.trailers(fault));
            return new ServerCall.Listener<>() {};
        }
        if (!caller.user().isEmpty()) {
            loggedIn(call.getAttributes());
        }
        if (!isOfBroker(call) && !method.equals(LOGIN_METHOD) && !method.equals(WHO_AM_I)) {
            unready.note(call, headers, caller);
        }
        String login = headers.get(LOGIN);
        if (login != null && method.equals(WHO_AM_I)) {
            renew(login, caller);
        }
        Tenant tenant = isCharged(call, headers) ? Tenant.EXEMPT : admission.tenant(caller);
        Context context = Origin.in(
                Context.current()
                        .withValues(KEY, caller, TENANT, tenant, CLIENT, sockets.accepted(call, headers, caller)),
                caller,
                headers.get(Origin.AUTHORIZATION));
        ServerCall.Listener<Q> listener = Contexts.interceptCall(context, call, headers, next);
        boolean isUnary = call.getMethodDescriptor().getType() == MethodType.UNARY;
        return caller.user().isEmpty()
                ? listener
                : followed(new OpenStream(caller, login, CallReset.ofCurrentCall()), isUnary, listener);
    }

    /** Returns the refusal of a call without a login. */
    public static FaultException loginRequired() {
        return Faults.failed(
                ErrorCode.UNAUTHENTICATED, "", "The broker requires a login, but the request has no credentials.");
    }

    /** @param requested null: the client names no namespace */
    private Caller inNamespace(Caller caller, String method, @Nullable String requested) {
        if (requested == null || (logins.isRequired() && caller.user().isEmpty())) {
            return caller;
        }
        Namespace namespace = new Namespace(requested);
        // These calls use no name within the namespace. So a client can create its own namespace, or log in before
        // that.
        boolean isOutside = method.startsWith(NamespaceServiceGrpc.SERVICE_NAME)
                || method.equals(LOGIN_METHOD)
                || method.equals(LOGOUT_METHOD);
        return isOutside ? caller.in(namespace.checked()) : namespaces.enter(caller, namespace);
    }

    private static ClientCertificate certificate(ServerCall<?, ?> call) {
        ClientCertificate shown = call.getAttributes().get(CERTIFICATE);
        return shown == null ? ClientCertificate.NONE : shown;
    }

    static boolean isOfBroker(ServerCall<?, ?> call) {
        return certificate(call).broker() != BrokerUri.NONE;
    }

    /** Whether another broker has applied the quotas. Where logins are required, only a broker's certificate proves that. */
    private boolean isCharged(ServerCall<?, ?> call, Metadata headers) {
        return headers.containsKey(Forwarding.CHARGED)
                && (!logins.isRequired() || (isOfBroker(call) && isMember.test(certificate(call))));
    }

    private Caller caller(ServerCall<?, ?> call, Metadata headers) {
        ClientCertificate certificate = certificate(call);
        InetAddress address = address(call);
        byte[] onBehalf = headers.get(Origin.ON_BEHALF);
        if (onBehalf == null || !logins.isPossible()) {
            // A password replaces an earlier login, also one that has expired.
            return call.getMethodDescriptor().getFullMethodName().equals(LOGIN_METHOD)
                    ? logins.caller(null, address)
                    : logins.caller(headers.get(Origin.AUTHORIZATION), address, certificate);
        }
        Origin.Client client = Origin.client(onBehalf);
        if (client == null || certificate.broker() == BrokerUri.NONE) {
            throw logins.refuse(client == null ? "" : client.user(), address);
        }
        if (!isMember.test(certificate)) {
            // A client would end at UNAUTHENTICATED, although its credentials are not the cause.
            throw Faults.failed(
                    ErrorCode.SHARD_UNAVAILABLE,
                    "",
                    "Broker " + certificate.broker() + " cannot forward requests: it has not joined the cluster yet,"
                            + " was removed, or has a revoked certificate. Retry, or use another broker.",
                    logins.refuse(client.user(), address));
        }
        return logins.checked(client.user(), client.address(), client.credential());
    }

    /**
     * A stream that ends with the login of its client. A unary call is one until its request has arrived, since the
     * client can delay that for any time.
     *
     * @param login the client's value for its login; null: it has sent none
     */
    private record OpenStream(Caller caller, @Nullable String login, CallReset call) {}

    private <Q> ServerCall.Listener<Q> followed(OpenStream stream, boolean isUnary, ServerCall.Listener<Q> listener) {
        streams.add(stream);
        return new SimpleForwardingServerCallListener<>(listener) {
            @Override
            public void onHalfClose() {
                if (isUnary) {
                    streams.remove(stream); // its handler runs now, and may end the login itself
                }
                super.onHalfClose();
            }

            @Override
            public void onCancel() {
                streams.remove(stream);
                super.onCancel();
            }

            @Override
            public void onComplete() {
                streams.remove(stream);
                super.onComplete();
            }
        };
    }

    /** Continues the streams of a client with the credential of this caller, which is the same user. */
    private void renew(String login, Caller caller) {
        for (OpenStream stream : streams) {
            if (login.equals(stream.login()) && stream.caller().user().equals(caller.user())) {
                Credential next = caller.login().credential();
                if (stream.caller().login().credential().hasRightsOf(next)) {
                    stream.caller().login().renew(next);
                } else {
                    // Other brokers keep the roles with which a forwarded stream began.
                    stream.call().reset("the user's roles or the client certificate changed");
                }
            }
        }
    }

    /** Ends the streams whose logins were revoked or have expired. */
    public void endInvalid() {
        for (OpenStream stream : streams) {
            if (!logins.isValid(stream.caller())) {
                stream.call().reset("the credentials have expired or were revoked");
            }
        }
    }

    private static @Nullable InetAddress address(ServerCall<?, ?> call) {
        return call.getAttributes().get(Grpc.TRANSPORT_ATTR_REMOTE_ADDR) instanceof InetSocketAddress internet
                ? internet.getAddress()
                : null;
    }

    /**
     * Returns the caller of the call whose handler runs on this thread. Streams keep it in a field, because they also run
     * on other threads.
     */
    public static Caller current() {
        return KEY.get();
    }

    /** Returns the client of the current call; null if a broker or the console has forwarded the call. */
    public static @Nullable ConnectedClient connection() {
        return CLIENT.get();
    }

    /** Returns the quotas that this broker applies to the call whose handler runs on this thread. */
    public static Tenant tenant() {
        return TENANT.get();
    }

    /** Runs a task of the current call as another caller. Calls to other brokers are made for that caller, too. */
    public static <V> V as(Caller caller, Supplier<V> task) {
        return Origin.within(Origin.in(Context.current().withValue(KEY, caller), caller, null), task);
    }
}
