package io.millrace.cli.cert;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ExitCode;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.file.Path;
import java.security.SecureRandom;
import java.time.Duration;
import java.time.InstantSource;
import java.util.Collection;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** Options of the commands that issue certificates. */
final class CertificateOptions {
    private final InstantSource clock = InstantSource.system();

    @Option(
            names = "--out",
            paramLabel = "DIR",
            defaultValue = "certs",
            description = "Directory for the CA and the certificates. Default: ${DEFAULT-VALUE}.")
    private Path out = Path.of("certs");

    @Option(
            names = "--days",
            paramLabel = "DAYS",
            description = "Validity period of the certificates in days. Default: ${DEFAULT-VALUE}.")
    private int days = 3650;

    @Option(
            names = "--kubernetes",
            paramLabel = "NAME",
            description = "Also write NAME.yaml, a Kubernetes Secret with all certificates, for the Helm chart's"
                    + " tls.secret value.")
    private @Nullable String secret;

    /** Prints where the certificates belong. */
    void explain(CertificateFolder folder, Collection<Integer> brokers, PrintStream err) throws IOException {
        if (secret != null) {
            err.println("run kubectl apply -f " + folder.writeSecret(secret)
                    + " in the brokers' namespace, and set the chart value tls.secret to " + secret);
            return;
        }
        brokers.forEach(id -> err.println("copy " + out.resolve(Integer.toString(id)) + "/* to the host of broker " + id
                + ", into the directory tls beside millrace.yaml (/etc/millrace/tls for the package)"));
    }

    Path out() {
        return out;
    }

    CertificateFolder folder() {
        if (days < 1 || days > 3650) {
            throw new CliException(ExitCode.USAGE, "--days must be between 1 and 3650, not " + days);
        }
        if (secret != null && !secret.matches("[a-z0-9]([a-z0-9.-]{0,251}[a-z0-9])?")) {
            throw new CliException(ExitCode.USAGE, "--kubernetes must be a valid Secret name, not '" + secret + "'");
        }
        return new CertificateFolder(out, clock.instant(), Duration.ofDays(days), new SecureRandom());
    }
}
