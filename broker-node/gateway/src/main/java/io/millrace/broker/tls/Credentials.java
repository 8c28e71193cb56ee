package io.millrace.broker.tls;

import io.grpc.netty.GrpcSslContexts;
import io.millrace.tls.BrokerUri;
import io.millrace.tls.Identity;
import io.millrace.tls.LiveSslContext;
import io.netty.channel.ChannelHandler;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.ApplicationProtocolNames;
import io.netty.handler.ssl.ClientAuth;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import io.netty.handler.ssl.SslProvider;
import java.security.GeneralSecurityException;
import java.security.cert.CertificateException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.util.Comparator;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Stream;
import javax.net.ssl.SSLException;
import org.jspecify.annotations.Nullable;

/** One version of a broker's certificate and authorities, with the TLS contexts that use them. Thread safe. */
final class Credentials {
    private static final String[] PROTOCOLS = {"TLSv1.3", "TLSv1.2"};
    private static final ApplicationProtocolConfig OFFERED_BY_BROKERS = new ApplicationProtocolConfig(
            ApplicationProtocolConfig.Protocol.ALPN,
            ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
            ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
            ClientHello.BROKER_PROTOCOL,
            ApplicationProtocolNames.HTTP_2);

    private final Identity identity;
    private final List<X509Certificate> authorities;
    private final ClientPorts own;
    private final @Nullable ClientPorts published;
    private final @Nullable SslContext brokers;
    private final int self;
    private final RevokedCertificates revoked;
    private final Map<Integer, SslContext> toBrokers = new ConcurrentHashMap<>();

    /**
     * The contexts in which the ports for clients present one certificate.
     *
     * @param http requests no certificate, because browsers would ask their users for one
     * @param others lets clients log in with a certificate if users have some
     * @param end the time at which the first certificate of the chain expires
     */
    record ClientPorts(SslContext grpc, SslContext http, SslContext others, CertifiedHosts hosts, Instant end) {}

    /**
     * Reads one version.
     *
     * @param publicIdentity the second certificate for clients, or null
     * @param broker id of this broker
     * @param revoked certificates of other brokers that are refused
     * @throws GeneralSecurityException if a file cannot be used: the message says why
     */
    Credentials(
            TlsFiles.Content content,
            @Nullable Identity publicIdentity,
            int broker,
            Instant now,
            RevokedCertificates revoked)
            throws GeneralSecurityException {
        this.revoked = revoked;
        self = broker;
        identity = content.identity();
        authorities = content.trusted();
        identity.certificate().checkValidity(Date.from(now));
        int named = BrokerUri.broker(identity.certificate());
        if (named != BrokerUri.NONE && named != broker) {
            throw new CertificateException(
                    "the certificate belongs to broker " + named + ", but this is broker " + broker);
        }
        List<X509Certificate> users = content.trustedForUsers();
        try {
            own = clientPorts(identity, users);
            published = publicIdentity == null ? null : clientPorts(publicIdentity, users);
            brokers = named == BrokerUri.NONE || authorities.isEmpty()
                    ? null
                    : GrpcSslContexts.configure(server(identity))
                            .clientAuth(ClientAuth.REQUIRE)
                            .trustManager(new BrokerTrust(authorities, BrokerTrust.ANY, null, revoked))
                            .build();
        } catch (SSLException e) {
            throw new GeneralSecurityException("the certificate is not usable for TLS: " + e.getMessage(), e);
        }
    }

    private ClientPorts clientPorts(Identity shown, List<X509Certificate> users)
            throws GeneralSecurityException, SSLException {
        ClientTrust clients = new ClientTrust(identity.certificate(), authorities, users, revoked, false);
        // gRPC's clients retry a failed handshake like a network failure. They do not retry a refused login.
        ClientTrust grpcClients = new ClientTrust(identity.certificate(), authorities, users, revoked, true);
        SslContext http = server(shown).sslProvider(provider()).build();
        return new ClientPorts(
                GrpcSslContexts.configure(server(shown))
                        .clientAuth(ClientAuth.OPTIONAL)
                        .trustManager(grpcClients)
                        .build(),
                http,
                users.isEmpty()
                        ? http
                        : server(shown)
                                .sslProvider(provider())
                                .clientAuth(ClientAuth.OPTIONAL)
                                .trustManager(clients)
                                .build(),
                CertifiedHosts.of(shown.certificate()),
                firstEnd(shown.chain().stream()));
    }

    private static SslContextBuilder server(Identity shown) {
        return SslContextBuilder.forServer(shown.key(), shown.chain()).protocols(PROTOCOLS);
    }

    private static SslProvider provider() {
        return OpenSsl.isAvailable() ? SslProvider.OPENSSL : SslProvider.JDK;
    }

    /** Returns the handler of a client's connection, which {@code handler} makes from the contexts for that client. */
    ChannelHandler forClient(Function<ClientPorts, ChannelHandler> handler) {
        ClientPorts second = published;
        if (second == null) {
            return handler.apply(own);
        }
        return new HelloReader(hello -> {
            boolean wantsOwn = hello.isOfBroker() || hello.serverName().equals(LiveSslContext.BROKER_NAME);
            return handler.apply(!wantsOwn && second.hosts().matches(hello.serverName()) ? second : own);
        });
    }

    /** Returns the name by which local commands must request the broker's own certificate, or nothing if its address does. */
    String localServerName() {
        boolean needsName = published != null || own.hosts().addresses().isEmpty();
        return needsName && own.hosts().matches(LiveSslContext.BROKER_NAME) ? LiveSslContext.BROKER_NAME : "";
    }

    /** Returns whether this is a broker's certificate, and its authority is known. */
    boolean isForBrokers() {
        return brokers != null;
    }

    /** Returns whether a connection to this broker can use TLS. It always can if it is the broker itself. */
    boolean reaches(int broker) {
        return isForBrokers() || broker == self;
    }

    /** Returns the context of the ports for brokers. */
    SslContext brokers() {
        if (brokers == null) {
            throw new IllegalStateException("the certificate is not valid for inter-broker connections");
        }
        return brokers;
    }

    /** Returns the context for connections to a broker, or to {@link BrokerTrust#ANY}. */
    SslContext to(int broker) {
        return toBrokers.computeIfAbsent(broker, expected -> {
            try {
                return GrpcSslContexts.configure(SslContextBuilder.forClient()
                                .protocols(PROTOCOLS)
                                .keyManager(identity.key(), identity.chain())
                                .trustManager(new BrokerTrust(
                                        authorities,
                                        expected,
                                        expected == self ? identity.certificate() : null,
                                        revoked)))
                        .applicationProtocolConfig(OFFERED_BY_BROKERS)
                        .build();
            } catch (GeneralSecurityException | SSLException e) {
                throw new IllegalStateException("cannot set up TLS for the connection to broker " + expected, e);
            }
        });
    }

    /** Returns the time at which the first certificate expires: the broker's own, or that of an authority. */
    Instant end() {
        return firstEnd(Stream.concat(identity.chain().stream(), authorities.stream()));
    }

    @Nullable
    Instant publicEnd() {
        return published == null ? null : published.end();
    }

    private static Instant firstEnd(Stream<X509Certificate> certificates) {
        return certificates
                .map(one -> one.getNotAfter().toInstant())
                .min(Comparator.naturalOrder())
                .orElseThrow();
    }

    X509Certificate certificate() {
        return identity.certificate();
    }
}
