package io.millrace.broker.forward;

import com.google.protobuf.InvalidProtocolBufferException;
import io.grpc.CallCredentials;
import io.grpc.CallOptions;
import io.grpc.Context;
import io.grpc.Metadata;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Credential;
import io.millrace.broker.name.Namespace;
import io.millrace.internal.v1.IdentityClaims;
import io.millrace.internal.v1.OnBehalf;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * The client whose call a broker makes at another one. The other broker believes it because of the calling broker's
 * certificate, and checks the client's rights again. Immutable.
 */
public final class Origin extends CallCredentials {
    public static final Metadata.Key<String> AUTHORIZATION =
            Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER);
    public static final Metadata.Key<byte[]> ON_BEHALF =
            Metadata.Key.of("millrace-on-behalf-bin", Metadata.BINARY_BYTE_MARSHALLER);

    public static final Metadata.Key<String> NAMESPACE =
            Metadata.Key.of("millrace-namespace", Metadata.ASCII_STRING_MARSHALLER);

    private static final Context.Key<Origin> KEY = Context.key("millrace-origin");

    private final Metadata headers = new Metadata();
    private final Namespace namespace;

    /** The client of a call, as another broker has checked it. */
    public record Client(String user, String address, Credential credential) {}

    private Origin(Caller caller, @Nullable String authorization) {
        namespace = caller.namespace();
        headers.put(NAMESPACE, namespace.name());
        if (caller.access() != null) {
            headers.put(ON_BEHALF, encode(caller));
        } else if (authorization != null) {
            headers.put(AUTHORIZATION, authorization);
        }
    }

    /** Returns the origin of calls that are made for this client. */
    public static Origin of(Caller caller) {
        return new Origin(caller, null);
    }

    /**
     * Returns the context of a call.
     *
     * @param authorization the client's header. A broker without logins passes it on to brokers that have some. Null: the
     *     client has sent none
     */
    public static Context in(Context call, Caller caller, @Nullable String authorization) {
        return caller.access() == null
                        && authorization == null
                        && caller.namespace().isDefault()
                ? call
                : call.withValue(KEY, new Origin(caller, authorization));
    }

    static byte[] encode(Caller caller) {
        OnBehalf.Builder client = OnBehalf.newBuilder()
                .setUser(caller.user())
                .setAddress(caller.address())
                .setToken(caller.login().token())
                .setCertificateSubject(caller.login().credential().certificateSubject());
        if (caller.login().credential() instanceof Credential.OfClaims claims) {
            client.setClaims(IdentityClaims.newBuilder()
                    .addAllRoles(claims.roles())
                    .setUnknownRoles(claims.hasUnknownRoles())
                    .setAdministrator(claims.isAdministrator()));
        }
        return client.build().toByteArray();
    }

    /** Returns the client in the header of another broker; null: the header cannot be read. */
    public static @Nullable Client client(byte[] header) {
        OnBehalf client;
        try {
            client = OnBehalf.parseFrom(header);
        } catch (InvalidProtocolBufferException e) {
            return null;
        }
        return new Client(
                client.getUser(),
                client.getAddress(),
                client.hasClaims()
                        ? new Credential.OfClaims(
                                Set.copyOf(client.getClaims().getRolesList()),
                                client.getClaims().getUnknownRoles(),
                                client.getClaims().getAdministrator(),
                                Long.MAX_VALUE)
                        : new Credential.Checked(client.getToken(), client.getCertificateSubject()));
    }

    /** Runs a task in the context of a call, whose caller and origin it needs, on any thread. */
    public static <V> V within(Context call, Supplier<V> task) {
        Context before = call.attach();
        try {
            return task.get();
        } finally {
            call.detach(before);
        }
    }

    /** Runs a task whose calls to other brokers are made for this caller. */
    public static <V> V as(Caller caller, Supplier<V> task) {
        return within(in(Context.ROOT, caller, null), task);
    }

    /** Returns the origin of the call that is served on this thread; null: its client has no login and no namespace. */
    static @Nullable Origin current() {
        return KEY.get();
    }

    /** Returns the namespace of the call that is served on this thread. */
    static Namespace currentNamespace() {
        Origin origin = current();
        return origin == null ? Namespace.DEFAULT : origin.namespace;
    }

    /** Returns the options of a call that is made for this origin. */
    static CallOptions with(@Nullable Origin origin, CallOptions options) {
        return origin == null ? options : options.withCallCredentials(origin);
    }

    @Override
    public void applyRequestMetadata(RequestInfo request, Executor executor, MetadataApplier applier) {
        Metadata sent = new Metadata();
        sent.merge(headers);
        applier.apply(sent);
    }
}
