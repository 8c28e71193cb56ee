package io.millrace.broker.tls;

import io.grpc.InsecureServerCredentials;
import io.grpc.ServerCredentials;
import io.millrace.broker.cluster.SecurityLevel;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.tls.BrokerUri;
import io.millrace.tls.Identity;
import io.netty.channel.Channel;
import io.netty.channel.ChannelHandler;
import io.netty.handler.ssl.OpenSsl;
import io.netty.handler.ssl.SslContext;
import java.net.InetSocketAddress;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.time.Instant;
import java.time.InstantSource;
import java.util.Date;
import java.util.Objects;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * This broker's certificate, and what it makes of each port. Changed files are used for new connections; open ones
 * continue. Thread safe.
 */
public final class BrokerTls {
    /** Neither a certificate nor a need for one. */
    public static final BrokerTls NONE = new BrokerTls(0, SecurityLevel.OPEN, InstantSource.system(), null, null);

    private static final Logger LOG = LoggerFactory.getLogger(BrokerTls.class);

    private final int broker;
    private final InstantSource clock;
    private final @Nullable ReloadedFiles ownFiles;
    private final @Nullable ReloadedFiles publicFiles;
    private final PlainRefusals refusals;
    private final PeerTls peers;
    private final RevokedCertificates revoked = new RevokedCertificates();

    /** Those to the ports for clients, too: brokers make calls there for their own clients. */
    private final CertifiedConnections connections = new CertifiedConnections();

    private final LongAdder plain = new LongAdder();
    private volatile @Nullable Credentials current;
    private volatile SecurityLevel level;

    private volatile @Nullable Identity publicIdentity;

    private BrokerTls(
            int broker,
            SecurityLevel level,
            InstantSource clock,
            @Nullable TlsFiles files,
            @Nullable TlsFiles publicFiles) {
        this.broker = broker;
        this.level = level;
        this.clock = clock;
        this.ownFiles = files == null ? null : new ReloadedFiles(files);
        this.publicFiles = publicFiles == null ? null : new ReloadedFiles(publicFiles);
        this.refusals = new PlainRefusals(clock);
        this.peers = new PeerTls(
                () -> current, () -> this.level.includes(SecurityLevel.BROKERS), refusals, revoked, connections);
    }

    /**
     * Reads the certificate that the configuration names, if it exists.
     *
     * @param level what the broker requires of connections from its start
     * @throws FaultException INVALID_CONFIG
     */
    public static BrokerTls open(BrokerConfig config, SecurityLevel level, InstantSource clock) {
        TlsFiles files = TlsFiles.of(config);
        BrokerTls tls = new BrokerTls(config.cluster().brokerId(), level, clock, files, TlsFiles.ofPublic(config));
        if (files == null) {
            if (level != SecurityLevel.OPEN) {
                throw refused("the broker is secured, but its certificate "
                        + config.tls().certificate()
                        + " does not exist. To create one, see: millrace cert create --help");
            }
            if (tls.publicFiles != null) {
                throw refused("tls.public-certificate is a second certificate, but the first, "
                        + config.tls().certificate()
                        + ", does not exist. To use only one, set tls.certificate and tls.key instead");
            }
            return tls;
        }
        tls.load();
        if (level != SecurityLevel.OPEN && !config.peers().isStandalone() && !tls.peers.isOn()) {
            throw refused("the broker is secured, but the certificate " + files.certificate()
                    + " is not valid for inter-broker connections: it must have the subject alternative name "
                    + BrokerUri.of(tls.broker) + ", and " + config.tls().authorities() + " must exist");
        }
        if (!OpenSsl.isAvailable()) {
            LOG.warn(
                    "Cannot load the native TLS library, so TLS will use more CPU: {}",
                    String.valueOf(OpenSsl.unavailabilityCause()));
        }
        return tls;
    }

    private static FaultException refused(String why) {
        return Faults.failed(ErrorCode.INVALID_CONFIG, "tls.certificate", why);
    }

    /** An expired public certificate does not prevent the start, because brokers and other clients do not depend on it. */
    private synchronized void load() {
        Objects.requireNonNull(ownFiles).load("tls.certificate", content -> installOwn(content, false));
        if (publicFiles != null) {
            publicFiles.load("tls.public-certificate", content -> installPublic(content.identity()));
            if (clock.instant().isAfter(publicEnd())) {
                LOG.warn(
                        "The certificate {} has expired, so clients will reject it. Renew it.",
                        publicFiles.files().certificate());
            }
        }
    }

    /**
     * Uses changed files from now on. What cannot be used is logged, and the earlier certificate stays in use. The next
     * call tries it again, because a certificate may not be valid yet.
     *
     * @param isMember whether there are other brokers: TLS between brokers must then stay on
     */
    public synchronized void refresh(boolean isMember) {
        if (ownFiles != null) {
            ownFiles.reload(content -> installOwn(content, isMember && peers.isOn()));
        }
        if (publicFiles != null) {
            publicFiles.reload(content -> {
                Identity next = content.identity();
                next.certificate().checkValidity(Date.from(clock.instant()));
                return installPublic(next);
            });
        }
    }

    private Instant installOwn(TlsFiles.Content content, boolean isForBrokers) throws GeneralSecurityException {
        Credentials next = new Credentials(content, publicIdentity, broker, clock.instant(), revoked);
        if (isForBrokers && !next.isForBrokers()) {
            throw new GeneralSecurityException("inter-broker connections require the subject alternative name "
                    + BrokerUri.of(broker) + " in the certificate, and a CA certificate in " + authorities());
        }
        current = next;
        return next.end();
    }

    private Instant installPublic(Identity next) throws GeneralSecurityException {
        if (CertifiedHosts.of(next.certificate()).isEmpty()) {
            throw new GeneralSecurityException(
                    "it has no host among its subject alternative names, so it matches no client connection");
        }
        current = new Credentials(Objects.requireNonNull(ownFiles).content(), next, broker, clock.instant(), revoked);
        publicIdentity = next;
        return Objects.requireNonNull(publicEnd());
    }

    /** Returns whether this broker has a certificate: then its ports accept TLS. */
    public boolean isOn() {
        return current != null;
    }

    /** Returns what connections must fulfil. */
    public SecurityLevel level() {
        return level;
    }

    /** Returns whether clients must use TLS and log in. */
    public boolean isRequired() {
        return level == SecurityLevel.ALL;
    }

    /** Sets what new connections must fulfil from now on. */
    public void require(SecurityLevel next) {
        level = next;
    }

    private @Nullable ChannelHandler refusal(Supplier<ChannelHandler> handler) {
        return isRequired() ? handler.get() : null;
    }

    /** Returns TLS for connections to and from other brokers. */
    public PeerTls peers() {
        return peers;
    }

    private Credentials credentials() {
        return Objects.requireNonNull(current, "this broker has no certificate");
    }

    /** Returns the time at which the first certificate expires; null: there is none. */
    public @Nullable Instant end() {
        Credentials now = current;
        return now == null ? null : now.end();
    }

    /** Returns the time at which the public certificate or one of its intermediates expires, or null if there is none. */
    public @Nullable Instant publicEnd() {
        return isOn() ? credentials().publicEnd() : null;
    }

    /** Returns the server name that clients on this machine must use with {@link #authorities}, or an empty one. */
    public String localServerName() {
        return isOn() ? credentials().localServerName() : "";
    }

    /** Returns the file with the authorities that clients on this machine can trust; null: there is none. */
    public @Nullable Path authorities() {
        return ownFiles == null ? null : ownFiles.files().authorities();
    }

    /** Returns the credentials of the gRPC port for clients. */
    public ServerCredentials grpc() {
        return isOn()
                ? EitherWay.credentials(
                        handler -> credentials().forClient(ports -> handler.apply(ports.grpc())),
                        () -> refusal(refusals::nextGrpc),
                        plain,
                        connections)
                : InsecureServerCredentials.create();
    }

    /** Returns how many connections clients have opened without TLS, except to the HTTP port, which has the probes. */
    public long plain() {
        return plain.sum();
    }

    /**
     * Adds the first handler to an accepted connection of a client, which may show a certificate. If TLS is required, the
     * handler refuses plain text, except from this machine: what does not leave it needs no encryption.
     */
    public void accept(Channel connection) {
        boolean isLocal = connection.remoteAddress() instanceof InetSocketAddress from
                && from.getAddress().isLoopbackAddress();
        accept(connection, Credentials.ClientPorts::others, () -> {
            if (isLocal && isRequired()) {
                return null;
            }
            plain.increment();
            return refusal(refusals::next);
        });
    }

    /** Does the same for the HTTP port: it also accepts plain text, and requests no certificate. */
    public void acceptEither(Channel connection) {
        accept(connection, Credentials.ClientPorts::http, () -> null);
    }

    private void accept(
            Channel connection,
            Function<Credentials.ClientPorts, SslContext> context,
            Supplier<@Nullable ChannelHandler> withoutTls) {
        if (isOn()) {
            connection
                    .pipeline()
                    .addLast(new FirstByte(isTls -> isTls
                            ? credentials().forClient(ports -> BulkEncryption.handler(context.apply(ports), connection))
                            : withoutTls.get()));
        }
    }
}
