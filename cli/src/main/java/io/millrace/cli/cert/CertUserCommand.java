package io.millrace.cli.cert;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.TerminalCommand;
import java.io.IOException;
import java.nio.file.Path;
import java.security.GeneralSecurityException;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

@Command(
        name = "user",
        header = "Create a client certificate for a user.",
        description = "The brokers must have tls.client-authorities configured, and the user must use"
                + " certificate authentication: 'millrace user create NAME --method certificate'.",
        footer = {
            "",
            "Examples:",
            "  millrace cert user billing --days 90 --out certs",
            "  millrace topic list --ca certs/ca.pem --cert certs/users/billing/user.pem \\",
            "      --cert-key certs/users/billing/user.key"
        })
final class CertUserCommand extends TerminalCommand {
    @Parameters(paramLabel = "NAME", description = "User name.")
    private String name = "";

    @Mixin
    private CertificateOptions options = new CertificateOptions();

    @Override
    public Integer call() throws IOException, GeneralSecurityException {
        Path folder = options.folder().user(name);
        printError("wrote the certificate, its private key and the CA certificate to " + folder);
        return ExitCode.OK.number();
    }
}
