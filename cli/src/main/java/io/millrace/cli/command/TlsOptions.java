package io.millrace.cli.command;

import io.millrace.client.TlsConfig;
import java.nio.file.Path;
import java.util.Map;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options for TLS to the brokers. */
public final class TlsOptions {
    @Option(
            names = "--tls",
            description = "Connect with TLS, using Java's default trust store. For a private CA, use --ca.")
    private boolean tls;

    @Option(
            names = "--ca",
            paramLabel = "FILE",
            description = "Connect with TLS and trust the CA certificate in this file, such as the ca.pem from"
                    + " 'millrace cert create'. Default: MILLRACE_CA.")
    private @Nullable Path authorities;

    @Option(
            names = "--cert",
            paramLabel = "FILE",
            description = "Client certificate for TLS authentication, instead of a token. Requires --cert-key.")
    private @Nullable Path certificate;

    @Option(names = "--cert-key", paramLabel = "FILE", description = "Private key of the client certificate.")
    private @Nullable Path key;

    @Option(
            names = "--server-name",
            paramLabel = "NAME",
            description = "Host name to verify in the brokers' TLS certificates, if it differs from the address"
                    + " you connect to. Certificates from 'millrace cert create' include the host name 'millrace'."
                    + " Default: MILLRACE_SERVER_NAME.")
    private @Nullable String serverName;

    /** Returns whether the options name a certificate to log in with. */
    boolean hasCertificate() {
        return certificate != null;
    }

    /**
     * Returns how to use TLS; null: the connections are not encrypted.
     *
     * @param context the configuration of the context in use; null: none
     */
    public @Nullable TlsConfig config(Map<String, String> environment, @Nullable TlsConfig context) {
        TlsConfig base = server(environment, context);
        if (certificate == null && key == null) {
            return base;
        }
        if (base == null || certificate == null || key == null) {
            throw new CliException(
                    ExitCode.USAGE, "--cert and --cert-key must be used together, and require --ca or --tls");
        }
        return base.withCertificate(certificate.toAbsolutePath(), key.toAbsolutePath());
    }

    private @Nullable TlsConfig server(Map<String, String> environment, @Nullable TlsConfig context) {
        String file = environment.getOrDefault("MILLRACE_CA", "");
        String name = environment.getOrDefault("MILLRACE_SERVER_NAME", "");
        TlsConfig base = context;
        if (authorities != null || !file.isEmpty()) {
            Path trusted = (authorities == null ? Path.of(file) : authorities).toAbsolutePath();
            base = context == null
                    ? TlsConfig.of(trusted)
                    : new TlsConfig(trusted, context.certificate(), context.key(), context.serverName());
        } else if (base == null && (tls || serverName != null || !name.isEmpty())) {
            base = TlsConfig.standard();
        }
        if (base != null && (serverName != null || !name.isEmpty())) {
            return base.withServerName(serverName == null ? name : serverName);
        }
        return base;
    }
}
