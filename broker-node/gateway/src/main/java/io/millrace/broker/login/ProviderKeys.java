package io.millrace.broker.login;

import com.nimbusds.jose.KeySourceException;
import com.nimbusds.jose.jwk.JWK;
import com.nimbusds.jose.jwk.JWKSelector;
import com.nimbusds.jose.jwk.JWKSet;
import com.nimbusds.jose.jwk.source.JWKSource;
import com.nimbusds.jose.proc.SecurityContext;
import com.nimbusds.jose.util.DefaultResourceRetriever;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.tls.TrustManagers;
import io.millrace.common.TextFiles;
import io.millrace.tls.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.text.ParseException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.ReentrantLock;
import javax.net.ssl.SSLContext;
import javax.net.ssl.SSLSocketFactory;
import javax.net.ssl.TrustManager;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The public keys of an identity provider (JWKS). They are read on demand: every five minutes, and for an unknown key at
 * most once in 30 seconds. While they cannot be read, the last ones stay in use for twelve hours. Thread safe: one thread
 * reads, and only threads that have no key wait for it.
 */
final class ProviderKeys implements JWKSource<SecurityContext> {
    static final Duration REFRESH = Duration.ofMinutes(5);
    static final Duration RETRY = Duration.ofSeconds(10);
    static final Duration MAX_AGE = Duration.ofHours(12);

    private static final Logger LOG = LoggerFactory.getLogger(ProviderKeys.class);
    private static final Duration UNKNOWN_KEY_PAUSE = Duration.ofSeconds(30);
    private static final Duration WARNING_PAUSE = Duration.ofMinutes(1);
    private static final int TIMEOUT_MILLIS = 3_000;
    private static final int MAX_BYTES = 1 << 20;

    private final BrokerConfig.Oidc config;
    private final LongAdder failures = new LongAdder();
    private final ReentrantLock reading = new ReentrantLock();

    private final Pause usable;
    private final Pause nextRead;
    private final Pause nextReadForUnknownKey;
    private final Pause nextWarning;

    private volatile JWKSet keys = new JWKSet();
    private volatile boolean isFailing;

    ProviderKeys(BrokerConfig.Oidc config, InstantSource clock) {
        this.config = config;
        this.usable = new Pause(clock);
        this.nextRead = new Pause(clock);
        this.nextReadForUnknownKey = new Pause(clock);
        this.nextWarning = new Pause(clock);
    }

    /** @throws KeySourceException no known key matches, and the provider may have one that cannot be read */
    @Override
    public List<JWK> get(JWKSelector selector, @Nullable SecurityContext context) throws KeySourceException {
        List<JWK> found = select(selector);
        if (!found.isEmpty() && nextRead.isRunning()) {
            return found;
        }
        if (!lock(found.isEmpty() ? 2L * TIMEOUT_MILLIS : 0)) {
            return found.isEmpty() ? unavailable() : found;
        }
        try {
            if (!nextRead.isRunning()
                    || (!isFailing && select(selector).isEmpty() && nextReadForUnknownKey.begin(UNKNOWN_KEY_PAUSE))) {
                refresh();
            }
            found = select(selector);
            return found.isEmpty() && isFailing ? unavailable() : found;
        } finally {
            reading.unlock();
        }
    }

    private List<JWK> select(JWKSelector selector) {
        return usable.isRunning() ? selector.select(keys) : List.of();
    }

    private static List<JWK> unavailable() throws KeySourceException {
        throw new KeySourceException("the keys cannot be read");
    }

    private boolean lock(long millis) {
        try {
            return reading.tryLock(millis, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return false;
        }
    }

    private void refresh() {
        try {
            keys = JWKSet.parse(read());
            usable.restart(MAX_AGE);
            nextRead.restart(REFRESH);
            if (isFailing) {
                LOG.info("The keys of the identity provider are available again from {}", config.keys());
            }
            isFailing = false;
        } catch (IOException | ParseException | GeneralSecurityException e) {
            isFailing = true;
            failures.increment();
            nextRead.restart(RETRY);
            if (nextWarning.begin(WARNING_PAUSE)) {
                LOG.warn(
                        "Cannot read the keys of the identity provider from {}: {}. {} Check the provider, oidc.keys and"
                                + " oidc.authorities.",
                        config.keys(),
                        e.toString(),
                        usable.isRunning()
                                ? "The cached keys remain in use for " + MAX_AGE.toHours()
                                        + " hours after they were fetched."
                                : "Users of the identity provider cannot log in.");
            }
        }
    }

    private String read() throws IOException, GeneralSecurityException {
        if (config.keys().getScheme().equals("file")) {
            return TextFiles.read(Path.of(config.keys()));
        }
        return new DefaultResourceRetriever(TIMEOUT_MILLIS, TIMEOUT_MILLIS, MAX_BYTES, true, sockets())
                .retrieveResource(config.keys().toURL())
                .getContent();
    }

    /** Returns the sockets that trust the configured authorities, whose file may change; null: those of the JDK. */
    private @Nullable SSLSocketFactory sockets() throws IOException, GeneralSecurityException {
        Path authorities = config.authorities();
        if (authorities == null) {
            return null;
        }
        SSLContext context = SSLContext.getInstance("TLS");
        context.init(
                null, new TrustManager[] {TrustManagers.of(Pem.certificates(Files.readAllBytes(authorities)))}, null);
        return context.getSocketFactory();
    }

    /** Returns the number of reads that have failed. */
    long failures() {
        return failures.sum();
    }
}
