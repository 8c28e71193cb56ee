package io.millrace.cli.cert;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.TerminalCommand;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "renew",
        header = "Renew the certificates of all brokers.",
        description = "The certificates keep their host names. Brokers load the new files within 10 seconds,"
                + " without a restart.",
        footer = {
            "",
            "Examples:",
            "  millrace cert renew --out certs",
            "  millrace cert renew --out certs --authority",
            "",
            "After you renew the CA (--authority), install the files in two steps. First copy ca.pem to all brokers and clients. Wait 10 seconds for them to reload it, then copy the new broker certificates and keys."
        })
final class CertRenewCommand extends TerminalCommand {
    @Option(
            names = "--authority",
            description = "Also create a new CA. The new ca.pem contains both the new and the current CA certificate.")
    private boolean authority;

    @Mixin
    private CertificateOptions options = new CertificateOptions();

    @Override
    public Integer call() throws IOException, GeneralSecurityException {
        CertificateFolder folder = options.folder();
        List<Integer> brokers = folder.renew(authority);
        if (authority) {
            printError("first copy " + options.out().resolve("ca.pem")
                    + " to all brokers and clients, and wait 10 seconds");
        }
        options.explain(folder, brokers, terminal.err());
        return ExitCode.OK.number();
    }
}
