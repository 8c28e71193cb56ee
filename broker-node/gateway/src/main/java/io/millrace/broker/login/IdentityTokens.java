package io.millrace.broker.login;

import com.google.common.base.Ascii;
import com.google.common.base.Splitter;
import com.google.common.cache.Cache;
import com.google.common.cache.CacheBuilder;
import com.nimbusds.jose.JOSEException;
import com.nimbusds.jose.JOSEObjectType;
import com.nimbusds.jose.JWSAlgorithm;
import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.proc.BadJOSEException;
import com.nimbusds.jose.proc.DefaultJOSEObjectTypeVerifier;
import com.nimbusds.jose.proc.JWSVerificationKeySelector;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jwt.JWTClaimsSet;
import com.nimbusds.jwt.proc.DefaultJWTClaimsVerifier;
import com.nimbusds.jwt.proc.DefaultJWTProcessor;
import com.nimbusds.jwt.proc.ExpiredJWTException;
import io.millrace.broker.access.Credential;
import io.millrace.broker.access.User;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.protocol.Faults;
import java.text.ParseException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Date;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks the tokens of an identity provider (JWT, RFC 7519). Its keys come from the configured place only. Thread safe. */
final class IdentityTokens {
    /** Entra ID's largest tokens, with 200 groups, have about 11,000 characters. */
    static final int MAX_LENGTH = 32 << 10;

    private static final Logger LOG = LoggerFactory.getLogger(IdentityTokens.class);

    private static final Set<JWSAlgorithm> ALGORITHMS =
            Set.of(JWSAlgorithm.RS256, JWSAlgorithm.PS256, JWSAlgorithm.ES256);

    /** OAuth defines these claims as lists whose elements are separated by spaces. */
    private static final Set<String> SCOPE_CLAIMS = Set.of("scope", "scp");

    private static final int CLOCK_DIFFERENCE_SECONDS = 60;
    private static final Duration WARNING_PAUSE = Duration.ofMinutes(1);
    private static final int MAX_REASON = 300;

    /** A signature takes up to some milliseconds, and programs send the same token with each call. */
    private static final int MAX_REMEMBERED_CHARACTERS = 2 << 20;

    private final BrokerConfig.Oidc config;
    private final InstantSource clock;
    private final ProviderKeys keys;
    private final Pause nextWarning;
    private final Pause nextRolesWarning;
    private final DefaultJWTProcessor<SecurityContext> processor = new DefaultJWTProcessor<>();
    private final Cache<String, Known> known = CacheBuilder.newBuilder()
            .maximumWeight(MAX_REMEMBERED_CHARACTERS)
            .weigher((String token, Known any) -> token.length())
            .build();

    /** The user of a token, and what the token proves. */
    record Identity(String user, Credential.OfClaims claims) {}

    private record Known(Identity identity, long untilMillis) {}

    IdentityTokens(BrokerConfig.Oidc config, InstantSource clock) {
        this.config = config;
        this.clock = clock;
        this.keys = new ProviderKeys(config, clock);
        this.nextWarning = new Pause(clock);
        this.nextRolesWarning = new Pause(clock);
        processor.setJWSTypeVerifier(new DefaultJOSEObjectTypeVerifier<>(
                JOSEObjectType.JWT,
                new JOSEObjectType("application/jwt"),
                new JOSEObjectType("at+jwt"),
                new JOSEObjectType("application/at+jwt"),
                null)); // null: the header names no type
        processor.setJWSKeySelector(new JWSVerificationKeySelector<>(ALGORITHMS, keys));
        DefaultJWTClaimsVerifier<SecurityContext> claims =
                new DefaultJWTClaimsVerifier<>(
                        config.audience(),
                        new JWTClaimsSet.Builder().issuer(config.issuer()).build(),
                        Set.of("exp")) {
                    @Override
                    protected Date currentTime() {
                        return Date.from(clock.instant());
                    }
                };
        claims.setMaxClockSkew(CLOCK_DIFFERENCE_SECONDS);
        processor.setJWTClaimsSetVerifier(claims);
    }

    /**
     * Returns whose token this is; null: it is not valid now. May block while the provider's keys are read.
     *
     * @throws io.millrace.error.FaultException SHARD_UNAVAILABLE: the token's key cannot be read
     */
    @Nullable
    Identity check(String token) {
        long now = clock.millis();
        Known before = known.getIfPresent(token);
        if (before != null && now < before.untilMillis()) {
            return before.identity();
        }
        Identity identity = verify(token);
        if (identity != null) {
            long until = Math.min(identity.claims().endMillis(), now + ProviderKeys.REFRESH.toMillis());
            known.put(token, new Known(identity, until));
        }
        return identity;
    }

    private @Nullable Identity verify(String token) {
        if (token.length() > MAX_LENGTH) {
            return refuse("The token is longer than " + MAX_LENGTH + " characters");
        }
        try {
            return identity(processor.process(token, null));
        } catch (KeySourceException e) {
            throw Faults.unavailable(
                    "",
                    "Cannot verify the token because the broker cannot read the keys of the identity provider. Try again.");
        } catch (ParseException | ExpiredJWTException e) {
            LOG.debug("Rejected a token that is not a JWT or has expired");
            return null;
        } catch (BadJOSEException | JOSEException e) {
            return refuse(String.valueOf(e.getMessage()));
        }
    }

    /** Warns, because the cause is often a setting. The reason may contain text that the client has chosen. */
    private @Nullable Identity refuse(String reason) {
        if (nextWarning.begin(WARNING_PAUSE)) {
            LOG.warn(
                    "Rejected a JWT: {}. If the token should be valid, check the oidc settings. Further rejections"
                            + " in the next minute are written only to the audit log.",
                    Ascii.truncate(reason, MAX_REASON, "...").replaceAll("[^ -~]", "?"));
        }
        return null;
    }

    private @Nullable Identity identity(JWTClaimsSet claims) {
        if (!(claim(claims.getClaims(), config.userClaim()) instanceof String user) || !User.isExternalName(user)) {
            return refuse(
                    "The claim " + config.userClaim() + " (oidc.user-claim) is missing or is not a valid user name");
        }
        Date expiry = claims.getExpirationTime();
        if (expiry == null || !clock.instant().isBefore(expiry.toInstant())) {
            return null; // the difference of clocks counts for the beginning only: streams end with their token
        }
        Set<String> roles = Set.copyOf(roles(claim(claims.getClaims(), config.rolesClaim())));
        boolean hasUnknownRoles = hasUnknownRoles(claims.getClaims());
        if (hasUnknownRoles && nextRolesWarning.begin(WARNING_PAUSE)) {
            LOG.warn(
                    "The JWT of user {} omits the claim {} (oidc.roles-claim), or has values in it that are not strings."
                            + " Every DENY rule for a role applies to this user, and the omitted roles grant nothing."
                            + " Entra ID omits more than 200 groups; use app roles instead. This is logged at most once"
                            + " a minute.",
                    user,
                    config.rolesClaim());
        }
        return new Identity(
                user,
                new Credential.OfClaims(
                        roles,
                        hasUnknownRoles,
                        !config.adminRole().isEmpty() && roles.contains(config.adminRole()),
                        expiry.toInstant().toEpochMilli()));
    }

    /**
     * Returns a claim by its name, or by a path such as {@code realm_access.roles}; null: there is none. Names may contain
     * dots themselves, as those of Auth0 and Kubernetes do.
     */
    private static @Nullable Object claim(Map<?, ?> claims, String path) {
        Object found = claims.get(path);
        for (int dot = path.indexOf('.'); found == null && dot >= 0; dot = path.indexOf('.', dot + 1)) {
            if (claims.get(path.substring(0, dot)) instanceof Map<?, ?> inner) {
                found = claim(inner, path.substring(dot + 1));
            }
        }
        return found;
    }

    /**
     * Whether the claim with the roles cannot be read, or the token only refers to it. A reference is a distributed claim
     * of OpenID Connect, or Entra ID's {@code hasgroups}. The broker never follows it.
     */
    private boolean hasUnknownRoles(Map<String, Object> claims) {
        String path = config.rolesClaim();
        Object roles = claim(claims, path);
        boolean isReadable = roles instanceof List<?> several
                ? several.stream().allMatch(String.class::isInstance)
                : roles == null || roles instanceof String;
        return !isReadable
                || (claims.get("_claim_names") instanceof Map<?, ?> names
                        && names.keySet().stream().anyMatch(name -> (path + ".").startsWith(name + ".")))
                || (path.equals("groups") && Boolean.parseBoolean(String.valueOf(claims.get("hasgroups"))));
    }

    private List<String> roles(@Nullable Object claim) {
        if (claim instanceof String one) {
            return SCOPE_CLAIMS.contains(config.rolesClaim())
                    ? Splitter.on(' ').omitEmptyStrings().splitToList(one)
                    : List.of(one);
        }
        return claim instanceof List<?> several
                ? several.stream()
                        .filter(String.class::isInstance)
                        .map(String.class::cast)
                        .toList()
                : List.of();
    }

    /** Returns the number of times that the provider's keys could not be read. */
    long keyFailures() {
        return keys.failures();
    }
}
