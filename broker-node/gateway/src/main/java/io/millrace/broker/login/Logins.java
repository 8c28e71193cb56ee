package io.millrace.broker.login;

import io.millrace.broker.access.Access;
import io.millrace.broker.access.AccessImage;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Credential;
import io.millrace.broker.access.Login;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.access.RouteAuthors;
import io.millrace.broker.access.Token;
import io.millrace.broker.access.TokenText;
import io.millrace.broker.access.User;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.config.Security;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.tls.ClientCertificate;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.tls.BrokerUri;
import java.net.InetAddress;
import java.nio.file.Path;
import java.time.InstantSource;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Determines the user of a client from what the client sends. Thread safe. */
public final class Logins {
    /** The interval at which listeners check the logins of open connections. An ended login must be noticed within a second. */
    public static final long CHECK_MILLIS = 500;

    private static final Logger LOG = LoggerFactory.getLogger(Logins.class);
    private static final String BEARER = "Bearer ";

    private final Security security;
    private final Access access;

    private final AdminToken local;
    private final AccessAdmin admin;
    private final PasswordChecks passwords;
    private final AuditLog audit;
    private final InstantSource clock;
    private final @Nullable IdentityTokens identities;
    private volatile Supplier<MetadataState> metadata = () -> MetadataState.CURRENT;

    /**
     * @param security as it was decided for this broker
     * @param local the token for users of the broker's own machine
     * @param provider whose tokens are logins, too, if it is on
     */
    public Logins(
            Security security,
            Access access,
            AdminToken local,
            AccessAdmin admin,
            PasswordChecks passwords,
            AuditLog audit,
            InstantSource clock,
            BrokerConfig.Oidc provider) {
        this.identities = provider.isOn() ? new IdentityTokens(provider, clock) : null;
        this.security = security;
        this.access = access;

        this.local = local;
        this.admin = admin;
        this.passwords = passwords;
        this.audit = audit;
        this.clock = clock;
    }

    /** Makes logins depend on the metadata of a cluster member. Called before the listeners open. */
    public void follow(Supplier<MetadataState> state) {
        metadata = state;
    }

    /** Whether clients must log in. If not, those without a login may do everything, except manage users. */
    public boolean isRequired() {
        return security.isLoginRequired();
    }

    /** Whether clients can log in. */
    public boolean isPossible() {
        return security.isLoginPossible();
    }

    /** Writes the token for the first administrator, or removes that of an earlier start where none is needed. */
    public void writeLocal(Path dataDirectory, String address, @Nullable Path authorities, String serverName) {
        if (isPossible()) {
            local.write(dataDirectory, address, authorities, serverName);
        } else {
            AdminToken.remove(dataDirectory);
        }
    }

    /** Returns the number of times that the keys of the identity provider could not be read. */
    public long keyFailures() {
        return identities == null ? 0 : identities.keyFailures();
    }

    /** Returns the newest users and rules. */
    public AccessImage image() {
        return access.image().get();
    }

    /** Returns a possible author of a route who may not write to its target, if there is one. */
    public Optional<String> refusedAuthor(RouteAuthors.Route route) {
        return new RouteAuthors(access, identities != null, route).refused();
    }

    /** Returns the management of users, tokens and rules. */
    public AccessAdmin admin() {
        return admin;
    }

    /**
     * Returns the caller of a call.
     *
     * @param authorization the header of this name; null: there is none
     * @throws io.millrace.error.FaultException UNAUTHENTICATED, with the same text for all reasons; SHARD_UNAVAILABLE while
     *     the keys of the identity provider cannot be read, and instead of a refusal while the metadata is not current
     */
    public Caller caller(@Nullable String authorization, @Nullable InetAddress address) {
        return caller(authorization, address, ClientCertificate.NONE);
    }

    /** Does the same for a client that may have shown a certificate. The header has precedence. */
    public Caller caller(@Nullable String authorization, @Nullable InetAddress address, ClientCertificate certificate) {
        if (isRequired()) {
            return required(authorization, address, certificate);
        }
        Caller anonymous = Caller.anonymous(text(address));
        if (!isPossible()) {
            return anonymous;
        }
        try {
            Caller known = required(authorization, address, certificate);
            if (!known.user().isEmpty()) {
                return known;
            }
        } catch (FaultException e) {
            LOG.debug("Ignoring invalid credentials from {}, because authentication is not required yet", address, e);
        }
        if (certificate.broker() == BrokerUri.NONE) {
            audit.missing(anonymous.address());
        }
        return anonymous;
    }

    private Caller required(
            @Nullable String authorization, @Nullable InetAddress address, ClientCertificate certificate) {
        String host = text(address);
        if (authorization == null && certificate.user().isEmpty()) {
            return checked("", host, new Credential.Checked());
        }
        Caller caller = authorization == null ? certified(certificate, host) : ofToken(bearer(authorization), address);
        audit.loginOfCall(caller);
        return caller;
    }

    private static String bearer(String authorization) {
        return authorization.regionMatches(true, 0, BEARER, 0, BEARER.length())
                ? authorization.substring(BEARER.length()).trim()
                : "";
    }

    /** Returns the user of a token of Millrace or of an identity provider. A refusal is in the audit log. */
    Caller ofToken(String token, @Nullable InetAddress address) {
        String host = text(address);
        TokenText text = TokenText.parse(token);
        return text == null ? identified(token, host) : caller(text, host, address);
    }

    /** Returns the user that an identity provider has named. */
    private Caller identified(String token, String host) {
        IdentityTokens.Identity identity = identities == null ? null : identities.check(token);
        if (identity == null
                || !identity.claims().isValid(identity.user(), access.image().get(), clock.millis())) {
            throw refused(identity == null ? "" : identity.user(), host);
        }
        return checked(identity.user(), host, identity.claims());
    }

    private Caller caller(TokenText text, String host, @Nullable InetAddress address) {
        if (local.accepts(text)) {
            if (AdminToken.isOwnMachine(address)) {
                return checked(Access.LOCAL_ADMINISTRATOR, host, new Credential.Checked());
            }
            throw refused(Access.LOCAL_ADMINISTRATOR, host);
        }
        AccessImage image = access.image().get();
        Token token = image.tokens().get(text.id());
        User user = token == null ? null : image.user(token.user());
        if (token == null
                || user == null
                || user.method() != User.Method.PASSWORD
                || user.isDisabled()
                || !token.hash().equals(text.hash())
                || token.isExpired(clock.millis())) {
            throw refused(token == null ? "" : token.user(), host);
        }
        return checked(user.name(), host, new Credential.OfToken(token.id(), token.expiresMillis()));
    }

    /** Returns the user whose name is that of the certificate. A user has one login method, and here it must be this. */
    Caller certified(ClientCertificate certificate, String host) {
        Credential credential =
                new Credential.OfCertificate(certificate.subject(), certificate.beginMillis(), certificate.endMillis());
        if (!credential.isValid(certificate.user(), access.image().get(), clock.millis())) {
            throw refused(certificate.user(), host);
        }
        return checked(certificate.user(), host, credential);
    }

    /** Returns the caller of a client whose user another part of the cluster has checked, in the namespace of that user. */
    public Caller checked(String user, String host, Credential credential) {
        User known = access.image().get().user(user);
        return new Caller(
                user, host, new Login(credential), known == null ? Namespace.DEFAULT : known.namespace(), access);
    }

    /** Records that a client claims to be a broker, and returns the fault for it. */
    public RuntimeException refuse(String user, @Nullable InetAddress address) {
        audit.login(user, text(address), false);
        return invalid();
    }

    private static String text(@Nullable InetAddress address) {
        return address == null ? "" : address.getHostAddress();
    }

    /** Whether the login of a caller, which was valid once, still is. */
    public boolean isValid(Caller caller) {
        return caller.login().credential().isValid(caller.user(), access.image().get(), clock.millis());
    }

    /** Whether a client with this login may do this, for front ends whose clients have no calls. */
    public boolean isAllowed(
            @Nullable String authorization, @Nullable InetAddress address, Operation operation, Resource resource) {
        try {
            return caller(authorization, address).mayOrReport(operation, resource);
        } catch (FaultException e) {
            return false; // the login is not valid
        }
    }

    /**
     * Returns a new token for a user with this password. The future fails with UNAUTHENTICATED, or with a retriable fault.
     *
     * @param address of the client
     * @param purpose what the token is for, as lists of tokens show it
     */
    public CompletableFuture<AccessAdmin.NewToken> login(String address, String name, String password, String purpose) {
        return user(name, password, address).thenApply(user -> admin.createSession(user, purpose));
    }

    /** Returns the caller with this password. Fails as {@link #login} does. */
    public CompletableFuture<Caller> caller(String name, String password, String address) {
        return user(name, password, address)
                .thenApply(user -> checked(name, address, new Credential.OfPassword(user.verifiers())));
    }

    /**
     * Returns the caller after it has proved its password, in its namespace. Fails as {@link #login} does.
     *
     * @param password empty: the caller stays as it is
     */
    public CompletableFuture<Caller> confirm(Caller caller, String password) {
        return password.isEmpty()
                ? CompletableFuture.completedFuture(caller)
                : caller(caller.user(), password, caller.address()).thenApply(known -> known.in(caller.namespace()));
    }

    private CompletableFuture<User> user(String name, String password, String address) {
        if (!isPossible()) {
            return CompletableFuture.failedFuture(
                    Faults.invalid("", "Authentication is disabled because the broker is not secured."));
        }
        MetadataState before = metadata.get();
        User user = access.image().get().user(name);
        return passwords.check(name, user, password, address).thenApply(isRight -> {
            // The password may have changed while the check waited.
            if (!isRight
                    || user == null
                    || !new Credential.OfPassword(user.verifiers())
                            .isValid(name, access.image().get(), clock.millis())) {
                audit.login(name, address, false);
                throw refusal(before, invalid());
            }
            audit.login(name, address, true);
            return user;
        });
    }

    /** Ends the token of a call. */
    public void logout(Caller caller) {
        if (!caller.login().token().isEmpty()) {
            admin.endSession(caller);
        }
    }

    /** Records a refused login, and returns its fault, which is the same for all reasons. */
    private RuntimeException refused(String user, String host) {
        audit.login(user, host, false);
        return refusal(metadata.get(), invalid());
    }

    /**
     * Refuses a caller whose rights may have been revoked without this broker's knowledge. The token in the data directory
     * does not depend on the metadata.
     */
    public void requireCurrent(Caller caller) {
        if (isOutdated() && !caller.user().equals(Access.LOCAL_ADMINISTRATOR)) {
            throw unverified();
        }
    }

    boolean isOutdated() {
        return isRequired() && metadata.get() == MetadataState.OUTDATED;
    }

    MetadataState metadataState() {
        return metadata.get();
    }

    /** Clients stop at UNAUTHENTICATED, so only a broker that has the newest credentials may report it. */
    static FaultException refusal(MetadataState state, FaultException invalid) {
        return state == MetadataState.CURRENT ? invalid : unverified();
    }

    static FaultException unverified() {
        return Faults.unavailable(
                "",
                "The broker cannot verify the credentials, because it has no connection to the leader of the metadata."
                        + " Try again, or use another broker.");
    }

    private static FaultException invalid() {
        return Faults.failed(
                ErrorCode.UNAUTHENTICATED,
                "",
                "Authentication failed: the user name, password, token or certificate is invalid, expired or"
                        + " revoked. Correct the credentials, or log in again.");
    }
}
