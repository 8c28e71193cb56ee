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
            description = "Encrypt the connections. Java must know the authority of the brokers' certificates; else use"
                    + " --ca.")
    private boolean tls;

    @Option(
            names = "--ca",
            paramLabel = "FILE",
            description = "Encrypt the connections; the file has the authority of the brokers' certificates: ca.pem of"
                    + " 'millrace cert create'. Else the variable MILLRACE_CA.")
    private @Nullable Path authorities;

    @Option(
            names = "--cert",
            paramLabel = "FILE",
            description = "With TLS: a certificate to log in with, instead of a token. Needs --cert-key.")
    private @Nullable Path certificate;

    @Option(names = "--cert-key", paramLabel = "FILE", description = "The private key of --cert.")
    private @Nullable Path key;

    @Option(
            names = "--server-name",
            paramLabel = "NAME",
            description = "With TLS: a name in the brokers' certificates, if you connect to another one. Those of"
                    + " 'millrace cert create' have the name millrace. Else the variable MILLRACE_SERVER_NAME.")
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
            throw new CliException(ExitCode.USAGE, "--cert and --cert-key belong together, and need --ca or --tls");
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
