package io.millrace.broker.tls;

import io.grpc.ServerCredentials;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalNettyChannelBuilder;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.grpc.netty.NettyChannelBuilder;
import io.millrace.replication.net.Wire;
import io.millrace.tls.BrokerUri;
import io.millrace.tls.LiveSslContext;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.handler.ssl.SslHandler;
import io.netty.util.AsciiString;
import io.netty.util.AttributeKey;
import java.security.cert.X509Certificate;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;
import javax.net.ssl.SSLPeerUnverifiedException;
import javax.net.ssl.SSLSession;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * TLS between brokers. Both sides show a broker's certificate. While TLS is not required, a connection to a broker that
 * does not know it is repeated without. So brokers get their certificates one after the other. Thread safe.
 */
public final class PeerTls implements Wire {
    /** Any broker of the cluster, for the address of a seed. */
    public static final int ANY = BrokerTrust.ANY;

    private static final Logger LOG = LoggerFactory.getLogger(PeerTls.class);
    private static final AttributeKey<Integer> BROKER = AttributeKey.valueOf(PeerTls.class, "broker");

    /** The other side sent no certificate. */
    private static final int PLAIN = -1;

    private final Supplier<@Nullable Credentials> newest;
    private final BooleanSupplier isRequired;
    private final PlainRefusals refusals;

    private final PlainFallback fallback = new PlainFallback();

    /** Why the last connection to an address failed, which is logged once; empty: it did not. */
    private final Map<String, String> failures = new ConcurrentHashMap<>();

    private final LongAdder plain = new LongAdder();
    private final RevokedCertificates revoked;
    private final CertifiedConnections connections;

    /** @param connections all on which brokers can show their certificates, also those of clients' ports */
    PeerTls(
            Supplier<@Nullable Credentials> newest,
            BooleanSupplier isRequired,
            PlainRefusals refusals,
            RevokedCertificates revoked,
            CertifiedConnections connections) {
        this.revoked = revoked;
        this.connections = connections;
        this.newest = newest;
        this.isRequired = isRequired;
        this.refusals = refusals;
    }

    private boolean isRequired() {
        return isRequired.getAsBoolean();
    }

    /** Returns whether a caller without TLS was refused for that reason. */
    public static boolean isWithoutTls(String failure) {
        return failure.contains(PlainRefusals.REASON);
    }

    /** Returns whether this broker has a certificate for connections between brokers. */
    public boolean isOn() {
        Credentials now = newest.get();
        return now != null && now.isForBrokers();
    }

    private Credentials credentials() {
        Credentials now = newest.get();
        if (now == null) {
            throw new IllegalStateException("this broker has no certificate");
        }
        return now;
    }

    /** Returns how many connections other brokers have opened without TLS since this one has a certificate. */
    public long plain() {
        return plain.sum();
    }

    /** Returns the time from which this broker's certificate is valid, in milliseconds; 0: it has none. */
    public long beginMillis() {
        Credentials now = newest.get();
        return now == null ? 0 : now.certificate().getNotBefore().toInstant().toEpochMilli();
    }

    // ---- revocation

    /**
     * Refuses certificates of brokers from now on, and ends the connections that began with them.
     *
     * @param sinceMillis the time, by broker: its certificates whose validity begins earlier are refused
     */
    public void revoke(Map<Integer, Long> sinceMillis) {
        revoked.set(sinceMillis);
        endRevoked();
    }

    /** Ends connections with revoked certificates. Repeated, because TLS may have accepted one just before. */
    public void endRevoked() {
        int ended = revoked.isEmpty() ? 0 : connections.end(revoked::contains);
        if (ended > 0) {
            LOG.info("Closed {} connections because the certificate of the remote broker was revoked", ended);
        }
    }

    // ---- gRPC

    /** Returns the credentials of the gRPC port for brokers. */
    public ServerCredentials server() {
        return isOn()
                ? EitherWay.credentials(
                        handler -> handler.apply(credentials().brokers()),
                        () -> isRequired() ? refusals.nextGrpc() : null,
                        plain,
                        connections)
                : io.grpc.InsecureServerCredentials.create();
    }

    /**
     * Makes a channel to a broker use TLS where possible.
     *
     * @param broker the one that must answer, or {@link #ANY}
     */
    public NettyChannelBuilder secure(NettyChannelBuilder channel, int broker) {
        Credentials now = newest.get();
        if (now != null && now.reaches(broker)) {
            InternalNettyChannelBuilder.setProtocolNegotiatorFactory(
                    channel, (InternalNettyChannelBuilder.ProtocolNegotiatorFactory) () -> new Negotiator(broker));
            return channel;
        }
        return channel.usePlaintext();
    }

    private final class Negotiator implements InternalProtocolNegotiator.ProtocolNegotiator {
        private final InternalProtocolNegotiator.ProtocolNegotiator tls;
        private final InternalProtocolNegotiator.ProtocolNegotiator plain = InternalProtocolNegotiators.plaintext();

        Negotiator(int broker) {
            tls = InternalProtocolNegotiators.tls(
                    new LiveSslContext(() -> credentials().to(broker)), null, null);
        }

        @Override
        public AsciiString scheme() {
            return tls.scheme();
        }

        @Override
        public ChannelHandler newHandler(GrpcHttp2ConnectionHandler connection) {
            String address = connection.getAuthority();
            return isPlainNext(address)
                    ? plain.newHandler(connection)
                    : connections.adding(new FirstAnswer(isTls -> tried(address, isTls), tls.newHandler(connection)));
        }

        @Override
        public void close() {
            tls.close();
            plain.close();
        }
    }

    private boolean isPlainNext(String address) {
        return fallback.isNext(address) && !isRequired();
    }

    private void tried(String address, boolean isTls) {
        if (fallback.tried(address, isTls) && !isRequired()) {
            LOG.debug("{} does not support TLS; the next connection will use plaintext", address);
        }
    }

    /**
     * Returns the broker whose certificate began a session; {@link BrokerUri#NONE}: none. A resumed session may have a
     * certificate that was revoked meanwhile.
     */
    private int broker(SSLSession session) {
        try {
            return session.getPeerCertificates()[0] instanceof X509Certificate certificate
                            && !revoked.contains(certificate)
                    ? BrokerUri.broker(certificate)
                    : BrokerUri.NONE;
        } catch (SSLPeerUnverifiedException e) {
            return BrokerUri.NONE;
        }
    }

    /**
     * Returns whether a broker may make a call over a connection.
     *
     * @param session null: it is one without TLS
     */
    public boolean isFrom(@Nullable SSLSession session, int broker) {
        return session == null ? !isRequired() : broker(session) == broker;
    }

    // ---- streams

    @Override
    public void accepted(Channel channel) {
        if (isOn()) {
            connections.add(channel);
            channel.pipeline().addLast(new FirstByte(isTls -> {
                if (isTls) {
                    return BulkEncryption.handler(credentials().brokers(), channel);
                }
                plain.increment();
                return isRequired() ? refusals.next() : null;
            }));
        }
    }

    @Override
    public void connecting(Channel channel, int broker, String address) {
        if (!isOn() || isPlainNext(address)) {
            return;
        }
        connections.add(channel);
        SslHandler tls = BulkEncryption.handler(credentials().to(broker), channel);
        FirstAnswer answer = new FirstAnswer(isTls -> tried(address, isTls), tls);
        tls.handshakeFuture().addListener(done -> {
            String why = done.isSuccess() || !answer.isTls() ? "" : reason(done.cause());
            if (!why.equals(failures.put(address, why)) && !why.isEmpty()) {
                LOG.warn(
                        "Cannot connect to broker {} at {} because the TLS handshake failed: {}", broker, address, why);
            }
        });
        channel.pipeline().addLast(answer);
    }

    /** Returns the first cause, which names what is wrong with a certificate. */
    private static String reason(Throwable failure) {
        Throwable first = failure;
        while (first.getCause() != null) {
            first = first.getCause();
        }
        return String.valueOf(first.getMessage());
    }

    @Override
    public boolean isFrom(Channel channel, int broker) {
        Integer known = channel.attr(BROKER).get();
        if (known == null) {
            SslHandler tls = channel.pipeline().get(SslHandler.class);
            known = tls == null ? PLAIN : broker(tls.engine().getSession());
            channel.attr(BROKER).set(known);
        }
        return known == PLAIN ? !isRequired() : known == broker;
    }

    @Override
    public boolean isEncrypted(Channel channel) {
        return channel.pipeline().get(SslHandler.class) != null;
    }
}
