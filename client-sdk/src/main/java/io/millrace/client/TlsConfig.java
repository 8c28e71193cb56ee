package io.millrace.client;

import io.millrace.client.transport.TlsFiles;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The immutable TLS configuration of a client. All files are PEM. They are reloaded for each connection, so they can be
 * replaced while the client runs.
 *
 * @param authorities {@code tls.authorities}: the trusted CA certificates; null for the JVM's trust store
 * @param certificate {@code tls.certificate}: the client certificate for mutual TLS, or null
 * @param key {@code tls.key}: its unencrypted private key, or null
 * @param serverName {@code tls.server-name}: the name to verify in broker certificates; if empty, the host that the
 *     client connects to
 */
public record TlsConfig(
        @Nullable Path authorities,
        @Nullable Path certificate,
        @Nullable Path key,
        String serverName) {
    public TlsConfig {
        if ((certificate == null) != (key == null)) {
            throw new IllegalArgumentException("tls.certificate and tls.key must be set together");
        }
    }

    /** Returns a configuration that uses the JVM's trust store. */
    public static TlsConfig standard() {
        return new TlsConfig(null, null, null, "");
    }

    /** Returns a configuration that trusts the CA certificates in this file. */
    public static TlsConfig of(Path authorities) {
        return new TlsConfig(authorities, null, null, "");
    }

    public TlsConfig withCertificate(Path newCertificate, Path newKey) {
        return new TlsConfig(authorities, newCertificate, newKey, serverName);
    }

    public TlsConfig withServerName(String name) {
        return new TlsConfig(authorities, certificate, key, name);
    }

    /** Reads the keys that begin with {@code tls}. Each of them makes the client use TLS, except {@code tls=false}. */
    static void read(Settings settings, Consumer<TlsConfig> set) {
        Read read = new Read();
        settings.flag("tls", value -> read.isOn = value);
        settings.text("tls.authorities", value -> read.authorities = Path.of(value));
        settings.text("tls.certificate", value -> read.certificate = Path.of(value));
        settings.text("tls.key", value -> read.key = Path.of(value));
        settings.text("tls.server-name", value -> read.serverName = value);
        TlsConfig config = new TlsConfig(read.authorities, read.certificate, read.key, read.serverName);
        if (read.isOn == null ? !config.equals(standard()) : read.isOn) {
            set.accept(config);
        }
    }

    private static final class Read {
        private @Nullable Boolean isOn;
        private @Nullable Path authorities;
        private @Nullable Path certificate;
        private @Nullable Path key;
        private String serverName = "";
    }

    static @Nullable TlsFiles files(@Nullable TlsConfig config) {
        return config == null
                ? null
                : new TlsFiles(config.authorities(), config.certificate(), config.key(), config.serverName());
    }
}
