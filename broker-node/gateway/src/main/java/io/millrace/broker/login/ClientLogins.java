package io.millrace.broker.login;

import io.millrace.broker.access.Access;
import io.millrace.broker.access.AccessImage;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Credential;
import io.millrace.broker.access.ScramProof;
import io.millrace.broker.access.ScramVerifier;
import io.millrace.broker.access.TokenText;
import io.millrace.broker.access.User;
import io.millrace.broker.net.PendingLogins;
import io.millrace.broker.tls.ClientCertificate;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.netty.channel.Channel;
import java.net.InetAddress;
import java.security.SecureRandom;
import java.time.InstantSource;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Logs in the clients of front-ends in which a login counts for a connection. Futures fail with UNAUTHENTICATED, or with
 * a fault that the client may retry. Thread safe.
 *
 * <p>These front-ends check rights themselves, and then call the leaders with the rights of this broker. While its metadata
 * is {@link MetadataState#OUTDATED}, they would miss revocations, so no login is valid.
 */
public final class ClientLogins {
    private static final int MAX_NAME = 128;

    private final Logins logins;
    private final Supplier<AccessImage> image;
    private final PasswordChecks passwords;
    private final KnownPasswords known;
    private final UnknownUsers unknown;
    private final ScramUsers users;
    private final AuditLog audit;
    private final PendingLogins pending;
    private final InstantSource clock;

    /**
     * @param passwords also checks those of other front-ends, so that the wait after failures is the same
     * @param cluster returns the id of the cluster
     */
    public ClientLogins(
            Logins logins,
            Supplier<AccessImage> image,
            PasswordChecks passwords,
            Supplier<UUID> cluster,
            ScramUsers users,
            AuditLog audit,
            PendingLogins pending,
            InstantSource clock,
            SecureRandom random) {
        this.logins = logins;
        this.image = image;
        this.passwords = passwords;
        this.known = KnownPasswords.none(clock, random);
        this.unknown = new UnknownUsers(cluster, random);
        this.users = users;
        this.audit = audit;
        this.pending = pending;
        this.clock = clock;
    }

    /** Whether clients must log in. If not, they are anonymous and may do everything. */
    public boolean isRequired() {
        return logins.isRequired();
    }

    /** Whether clients can log in. */
    public boolean isPossible() {
        return logins.isPossible();
    }

    /** Watches an accepted connection until {@link #loggedIn}, if clients must log in. Runs on its event loop. */
    public void accepted(Channel connection) {
        pending.add(connection);
    }

    /**
     * Notes that the client of a connection has logged in, and checks its login until the connection closes.
     *
     * @param check runs on the connection's event loop twice a second; it closes the connection unless {@link #isValid}
     */
    public void loggedIn(Channel connection, Runnable check) {
        pending.loggedIn(connection.localAddress(), connection.remoteAddress());
        Future<?> timer = connection
                .eventLoop()
                .scheduleWithFixedDelay(check, Logins.CHECK_MILLIS, Logins.CHECK_MILLIS, TimeUnit.MILLISECONDS);
        connection.closeFuture().addListener(closed -> timer.cancel(false));
    }

    /** Records a client that is served without a login, if the broker prepares to require one. */
    public void missing(@Nullable InetAddress address) {
        if (isPossible() && !isRequired()) {
            audit.missing(host(address));
        }
    }

    /** Returns the management of passwords for single mechanisms. */
    public ScramUsers users() {
        return users;
    }

    /** Checks a user's password, or a token of the user. */
    public CompletableFuture<Caller> login(String name, String password, @Nullable InetAddress address) {
        if (logins.isOutdated()) {
            return CompletableFuture.failedFuture(Logins.unverified());
        }
        String host = host(address);
        if (name.length() > MAX_NAME) {
            return CompletableFuture.failedFuture(refused("", host));
        }
        if (TokenText.parse(password) != null) {
            return login(password, address).thenApply(caller -> {
                if (!caller.user().equals(name)) {
                    throw refused(name, host);
                }
                return caller;
            });
        }
        User user = image.get().user(name);
        if (user != null
                && !user.isDisabled()
                && !passwords.hasFailed(name, host)
                && known.accepts(user, password, host)) {
            return CompletableFuture.completedFuture(accepted(user, host));
        }
        return logins.caller(name, password, host).thenApply(caller -> {
            if (user != null) {
                known.remember(user, password, host);
            }
            return caller;
        });
    }

    /** Checks a token, which names its user: one of Millrace, or of an identity provider. */
    public CompletableFuture<Caller> login(String token, @Nullable InetAddress address) {
        if (logins.isOutdated()) {
            return CompletableFuture.failedFuture(Logins.unverified());
        }
        if (token.startsWith(TokenText.START)) {
            return CompletableFuture.completedFuture(token).thenApply(text -> proved(text, address));
        }
        // Not on this thread: the keys of the provider may have to be read from the network.
        return passwords.checkSignature(host(address), () -> proved(token, address));
    }

    /**
     * Returns the user of a certificate.
     *
     * @param certificate names a user
     * @throws FaultException UNAUTHENTICATED, or a fault that the client may retry
     */
    public Caller login(ClientCertificate certificate, @Nullable InetAddress address) {
        if (logins.isOutdated()) {
            throw Logins.unverified();
        }
        Caller caller = logins.certified(certificate, host(address));
        audit.login(caller);
        return caller;
    }

    /**
     * Returns the user of a token. The token of the broker's own administrator is not valid here. Both outcomes are in the
     * audit log.
     */
    private Caller proved(String token, @Nullable InetAddress address) {
        if (!isPossible()) {
            throw refused("", host(address));
        }
        Caller caller = logins.ofToken(token, address);
        if (caller.user().equals(Access.LOCAL_ADMINISTRATOR)) {
            throw refused(caller.user(), caller.address());
        }
        audit.login(caller);
        return caller;
    }

    /** Returns how long the proof of a caller still counts; 0: it does not expire. */
    public long lifetimeMillis(Caller caller) {
        long end = caller.login().credential().endMillis();
        return end == Long.MAX_VALUE ? 0 : Math.max(1, end - clock.millis());
    }

    /**
     * Returns what a SCRAM login of a user begins with. A user that does not exist, or that has no password, has a
     * verifier too, which accepts no proof.
     */
    public ScramVerifier verifier(String name, ScramVerifier.Mechanism mechanism) {
        ScramVerifier none = unknown.verifier(name, mechanism);
        User user = image.get().user(name);
        return user == null
                ? none
                : user.verifiers().stream()
                        .filter(each -> each.mechanism() == mechanism)
                        .findFirst()
                        .orElse(none);
    }

    /**
     * Checks the proof of a SCRAM login.
     *
     * @param verifier that the login began with
     * @param messages the text that both sides have signed
     */
    public CompletableFuture<Caller> prove(
            String name, ScramVerifier verifier, byte[] proof, String messages, @Nullable InetAddress address) {
        if (logins.isOutdated()) {
            return CompletableFuture.failedFuture(Logins.unverified());
        }
        String host = host(address);
        return passwords
                .check(name, host, () -> ScramProof.isRight(verifier, proof, messages))
                .thenApply(isRight -> {
                    User user = image.get().user(name);
                    if (!isRight
                            || user == null
                            || user.isDisabled()
                            || !user.verifiers().contains(verifier)) {
                        throw refused(name, host);
                    }
                    return accepted(user, host);
                });
    }

    private Caller accepted(User user, String host) {
        audit.login(user.name(), host, true);
        return logins.checked(user.name(), host, new Credential.OfPassword(user.verifiers()));
    }

    private RuntimeException refused(String name, String host) {
        audit.login(name, host, false);
        return Logins.refusal(logins.metadataState(), wrong());
    }

    private static FaultException wrong() {
        return Faults.failed(
                ErrorCode.UNAUTHENTICATED, "", "Authentication failed: invalid user name, password or token.");
    }

    /** Whether a login still counts. It ends with its token, with its user, and with a new password. */
    public boolean isValid(Caller caller) {
        return caller.user().isEmpty() ? !isRequired() : logins.isValid(caller) && !logins.isOutdated();
    }

    /** Whether a login has ended before it expired. Its user must not log in again as if nothing had happened. */
    public boolean isRevoked(Caller caller) {
        return caller.isRevoked(clock.millis());
    }

    private static String host(@Nullable InetAddress address) {
        return address == null ? "" : address.getHostAddress();
    }
}
