package io.millrace.cli.cert;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.TerminalCommand;
import java.io.IOException;
import java.security.GeneralSecurityException;
import java.util.List;
import java.util.Set;
import java.util.SortedMap;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

@Command(
        name = "create",
        header = "Create a certificate authority (CA) and broker certificates.",
        description = {
            "Writes the CA's private key to ca.key in the output directory. Keep that file there,"
                    + " and keep it secret. Each broker gets a subdirectory with three files to copy to"
                    + " /etc/millrace/tls on its host.",
            "If the output directory already contains a CA, that CA issues the certificates."
        },
        footer = {
            "",
            "Examples:",
            "  millrace cert create --brokers 1=10.0.0.1+m1.example.org,2=10.0.0.2,3=10.0.0.3",
            "  millrace cert create --brokers 4=10.0.0.4 --also lb.example.org --out certs",
            "  millrace cert create --brokers 1=millrace-0.millrace-brokers.logs.svc --kubernetes millrace-tls",
            "",
            "Each certificate is also valid for the host names 'localhost' and 'millrace'."
        })
final class CertCreateCommand extends TerminalCommand {
    @Option(
            names = "--brokers",
            paramLabel = "ID=HOST[+HOST],...",
            required = true,
            description = "Broker IDs, each with the host names or IP addresses that clients and other brokers use"
                    + " to reach it.")
    private String brokers = "";

    @Option(
            names = "--also",
            paramLabel = "HOST",
            split = ",",
            description = "Additional host names for all brokers, such as a load balancer or a Kubernetes service.")
    private List<String> also = List.of();

    @Mixin
    private CertificateOptions options = new CertificateOptions();

    @Override
    public Integer call() throws IOException, GeneralSecurityException {
        SortedMap<Integer, Set<String>> hosts = CertificateFolder.brokers(brokers, also);
        CertificateFolder folder = options.folder();
        folder.create(hosts);
        options.explain(folder, hosts.keySet(), terminal.err());
        printError("clients need the CA certificate " + options.out().resolve("ca.pem"));
        return ExitCode.OK.number();
    }
}
