package io.millrace.cli.cert;

import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceClient;
import io.millrace.tls.BrokerUri;
import io.millrace.tls.Pem;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import java.security.cert.X509Certificate;
import java.time.Instant;
import java.time.InstantSource;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

@Command(
        name = "revoke",
        header = "Revoke the certificates of a user or a broker.",
        description = {
            "The user's open streams, or the broker's connections, are closed within a second.",
            "To replace a certificate, install the new certificate first, then revoke the older ones with --keep NEW_CERTIFICATE. Brokers require --keep. Without --keep, a user's certificates that are issued in the next hour are revoked too, because certificates are backdated by one hour."
        },
        footer = {
            "",
            "Examples:",
            "  millrace cert revoke --user billing --keep certs/users/billing/user.pem",
            "  millrace cert revoke --user billing",
            "  millrace cert revoke --broker 2 --keep certs/2/broker.pem"
        })
final class CertRevokeCommand extends ClientCommand {
    private final InstantSource clock = InstantSource.system();

    @Option(
            names = {"-u", "--user"},
            paramLabel = "NAME",
            description = "User whose certificates are revoked.")
    private @Nullable String user;

    @Option(
            names = "--broker",
            paramLabel = "ID",
            description = "Broker whose certificates are revoked. It must already use the certificate specified by"
                    + " --keep.")
    private @Nullable Integer broker;

    @Option(
            names = "--keep",
            paramLabel = "FILE",
            description = "Certificate to keep. Only older certificates are revoked.")
    private @Nullable Path kept;

    private @Nullable X509Certificate first;

    @Override
    protected void check() {
        rejectIf((user == null) == (broker == null), "specify either --user or --broker");
        first = kept == null ? null : read(kept);
        rejectIf(
                broker != null && (first == null || BrokerUri.broker(first) != broker),
                "--keep must specify the new certificate of broker " + broker);
    }

    @Override
    protected ExitCode run(MillraceClient client) {
        Instant begin = first == null ? clock.instant() : first.getNotBefore().toInstant();
        if (user != null) {
            client.access().revokeCertificates(user, begin);
            print("revoked the certificates of " + user);
        } else if (broker != null) {
            client.admin().revokeCertificates(broker, begin);
            print("revoked the earlier certificates of broker " + broker);
        }
        return ExitCode.OK;
    }

    private X509Certificate read(Path file) {
        try {
            return Pem.certificates(Files.readAllBytes(file)).get(0);
        } catch (IOException | GeneralSecurityException e) {
            throw usage(file + " is not a PEM certificate: " + e.getMessage());
        }
    }
}
