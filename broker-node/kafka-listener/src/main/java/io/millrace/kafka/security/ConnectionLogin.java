package io.millrace.kafka.security;

import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Credential;
import io.millrace.broker.access.ScramVerifier;
import io.millrace.broker.login.ClientLogins;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.tls.ClientCertificate;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.kafka.fault.KafkaError;
import io.netty.channel.Channel;
import java.net.InetAddress;
import java.security.SecureRandom;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Who the client of one connection is. A client can log in again as the same user. Used on the connection's event loop;
 * the check of a password ends on another thread, and the connection has no other request meanwhile.
 */
public final class ConnectionLogin {
    private static final Logger LOG = LoggerFactory.getLogger(ConnectionLogin.class);
    private static final SecureRandom RANDOM = new SecureRandom();
    private static final int NONCE_BYTES = 24;

    private final ClientLogins logins;
    private final @Nullable InetAddress address;
    private volatile @Nullable Attempt attempt;
    private boolean isRaw;
    private boolean isEncrypted;
    private boolean isUsed;
    private boolean isWatched;

    /** Null: the client must log in first. */
    private volatile @Nullable Caller current;

    private volatile boolean isRenewable;
    private volatile boolean hasFailed;

    public ConnectionLogin(ClientLogins logins, @Nullable InetAddress address) {
        this.logins = logins;
        this.address = address;
        this.current = logins.isRequired() ? null : Caller.anonymous(address == null ? "" : address.getHostAddress());
    }

    /** To be called before the first request if the connection uses TLS. The user of a certificate needs no SASL. */
    public void encrypted(ClientCertificate certificate) {
        isEncrypted = true;
        if (certificate.user().isEmpty() || !logins.isPossible()) {
            return;
        }
        try {
            current = logins.login(certificate, address);
        } catch (FaultException e) {
            LOG.info("Certificate authentication failed for user {} from {}", certificate.user(), address);
        }
    }

    /** Whether the client may use all APIs. */
    public boolean isOpen() {
        return current != null;
    }

    /**
     * To be called when the client may have logged in. From then on the connection may stay, until its login ends.
     *
     * @param close receives the reason
     */
    public void watch(Channel connection, Consumer<String> close) {
        if (!isWatched && !caller().user().isEmpty()) {
            isWatched = true;
            logins.loggedIn(connection, () -> {
                if (!logins.isValid(caller())) {
                    close.accept("the client's credentials have expired or were revoked");
                }
            });
        }
    }

    /** To be called for each request that is not part of a login. Records once that the client has none. */
    public void used() {
        if (!isUsed && caller().user().isEmpty()) {
            logins.missing(address);
        }
        isUsed = true;
    }

    /** Whether a login was refused, so that the connection must be closed. */
    public boolean hasFailed() {
        return hasFailed;
    }

    /** Whether the next messages of the client are those of the login alone, without a header. */
    public boolean isRaw() {
        return isRaw && attempt != null;
    }

    /** Whether the login has ended before it expired. */
    public boolean isRevoked() {
        Caller caller = current;
        return caller != null && logins.isRevoked(caller);
    }

    public Caller caller() {
        Caller caller = current;
        return caller == null ? Caller.UNKNOWN : caller;
    }

    /** Returns the time within which the client must log in again; 0: it need not, or cannot. */
    public long lifetimeMillis() {
        Caller caller = current;
        return caller == null || !isRenewable ? 0 : logins.lifetimeMillis(caller);
    }

    /** Returns the names of the mechanisms. */
    public static List<String> mechanisms() {
        List<String> names = new ArrayList<>();
        names.add(PlainAttempt.NAME);
        names.add(BearerAttempt.NAME);
        for (ScramVerifier.Mechanism each : ScramVerifier.Mechanism.values()) {
            names.add(each.saslName());
        }
        return names;
    }

    /**
     * Begins a login. Returns the error for the client.
     *
     * @param raw whether the login's messages have no header
     */
    public short begin(String mechanism, boolean raw) {
        boolean isPrivate = isEncrypted || (address != null && address.isLoopbackAddress());
        if (!logins.isPossible() || !isPrivate || (raw && hasUsedSasl())) {
            LOG.info(
                    "Rejected SASL authentication from {}: {}",
                    address,
                    logins.isPossible() ? "TLS is required" : "authentication is disabled on this broker");
            return KafkaError.ILLEGAL_SASL_STATE;
        }
        attempt = attempt(mechanism);
        isRaw = raw;
        return attempt == null ? KafkaError.UNSUPPORTED_SASL_MECHANISM : KafkaError.NONE;
    }

    private @Nullable Attempt attempt(String mechanism) {
        if (mechanism.equals(PlainAttempt.NAME)) {
            return new PlainAttempt(logins, address);
        }
        if (mechanism.equals(BearerAttempt.NAME)) {
            return new BearerAttempt(logins, address);
        }
        for (ScramVerifier.Mechanism each : ScramVerifier.Mechanism.values()) {
            if (mechanism.equals(each.saslName())) {
                return new ScramAttempt(logins, each, address, ConnectionLogin::nonce);
            }
        }
        return null;
    }

    private static String nonce() {
        byte[] random = new byte[NONCE_BYTES];
        RANDOM.nextBytes(random);
        return Base64.getEncoder().encodeToString(random);
    }

    /** Receives a message of the login. The answer is null if the login is refused. It fails if the client may retry. */
    public CompletableFuture<byte @Nullable []> receive(byte[] message) {
        Attempt begun = attempt;
        CompletableFuture<Attempt.Step> step;
        try {
            step = begun == null
                    ? CompletableFuture.failedFuture(new IllegalArgumentException("no SASL handshake was received"))
                    : begun.receive(message);
        } catch (IllegalArgumentException e) {
            step = CompletableFuture.failedFuture(e);
        }
        return step.handle((done, failure) -> {
            if (failure == null && accept(done.caller())) {
                isRenewable = begun != null && begun.isRenewable();
                return done.answer();
            }
            hasFailed = true;
            Fault fault = failure == null ? null : Waiting.faultOf(failure, "");
            if (fault != null
                    && (fault.code() == ErrorCode.OVERLOADED || fault.code() == ErrorCode.SHARD_UNAVAILABLE)) {
                throw fault.asException();
            }
            LOG.debug("SASL authentication from {} failed", address, failure);
            return null;
        });
    }

    /**
     * Returns whether the connection may have this login.
     *
     * @param caller null: the client has to send another message
     */
    private boolean accept(@Nullable Caller caller) {
        if (caller == null) {
            return true;
        }
        if (hasUsedSasl() && !caller().user().equals(caller.user())) {
            return false;
        }
        attempt = null;
        current = hasUsedSasl() ? caller.in(caller().namespace()) : caller; // a renewal stays in its namespace
        return true;
    }

    /** Whether the client has logged in by SASL. Such a login replaces that of a certificate. */
    private boolean hasUsedSasl() {
        Caller before = caller();
        return !before.user().isEmpty() && !(before.login().credential() instanceof Credential.OfCertificate);
    }
}
