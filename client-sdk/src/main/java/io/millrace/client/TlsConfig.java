package io.millrace.client;

import io.millrace.client.transport.TlsFiles;
import java.nio.file.Path;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * How a client uses TLS. All files are in PEM. The client reads them again for each connection, so they can be replaced
 * while it runs. Immutable.
 *
 * @param authorities {@code tls.authorities}: certificates of the authorities that issue the brokers' certificates; null:
 *     those that Java knows
 * @param certificate {@code tls.certificate}: of this client, for servers that request one; null: none
 * @param key {@code tls.key}: private key of the certificate: in PEM, not encrypted; null: none
 * @param serverName {@code tls.server-name}: a name in the brokers' certificates, for a client that connects to another
 *     one; empty: the name or address that it connects to
 */
public record TlsConfig(
        @Nullable Path authorities,
        @Nullable Path certificate,
        @Nullable Path key,
        String serverName) {
    public TlsConfig {
        if ((certificate == null) != (key == null)) {
            throw new IllegalArgumentException("tls.certificate and tls.key belong together: set both or none");
        }
    }

    /** Returns the configuration for brokers whose certificates come from an authority that Java knows. */
    public static TlsConfig standard() {
        return new TlsConfig(null, null, null, "");
    }

    /** Returns the configuration for brokers whose certificates come from the authorities in this file. */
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
