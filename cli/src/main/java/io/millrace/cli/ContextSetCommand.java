package io.millrace.cli;

import io.millrace.cli.command.ConnectionOptions;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.TerminalCommand;
import io.millrace.cli.command.TlsOptions;
import io.millrace.cli.context.Context;
import io.millrace.cli.context.ContextFile;
import io.millrace.cli.context.Contexts;
import io.millrace.client.ClientConfig;
import java.io.IOException;
import java.util.Map;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;

@Command(
        name = "set",
        header = "Create or update a context.",
        footer = {
            "",
            "Examples:",
            "  millrace context set staging --bootstrap 10.0.0.1:7070,10.0.0.2:7070",
            "  millrace context set tunnel --bootstrap localhost:7070 --forward --use",
            "  millrace context set production --bootstrap 10.0.0.1:7070 --ca certs/ca.pem",
            "",
            "The first context that you create becomes the current context."
        })
final class ContextSetCommand extends TerminalCommand {
    @Parameters(paramLabel = "NAME", description = "Context name: letters, digits, '-' and '_'.")
    private String name = "";

    @Option(
            names = {"-b", "--bootstrap"},
            paramLabel = "HOST:PORT",
            required = true,
            description = "Comma-separated list of bootstrap brokers.")
    private String bootstrap = "";

    @Option(
            names = "--forward",
            description = "Connect only to the bootstrap brokers, which forward requests to the leaders. Use this"
                    + " behind a port forward or a load balancer, or with containers.")
    private boolean forward;

    @Option(names = "--namespace", paramLabel = "NAME", description = "Namespace to use; see 'millrace namespace'.")
    private String namespace = "";

    @Mixin
    private TlsOptions tls = new TlsOptions();

    @Option(names = "--use", description = "Make this the current context.")
    private boolean use;

    @Override
    public Integer call() throws IOException {
        rejectIf(!Context.isName(name), "invalid context name '" + name + "': use only letters, digits, '-' and '_'");
        try {
            var _ = ClientConfig.of(bootstrap);
        } catch (IllegalArgumentException e) {
            throw new ParameterException(
                    spec.commandLine(), "--bootstrap " + bootstrap + ": " + e.getMessage(), e, null, bootstrap);
        }
        ContextFile file = ContextCommand.file(terminal);
        Contexts next = file.read()
                .with(
                        name,
                        new Context(
                                bootstrap,
                                forward,
                                tls.config(Map.of(), null),
                                ConnectionOptions.checkedNamespace(namespace)));
        file.write(use ? next.using(name) : next);
        printError("set context " + name + " to " + bootstrap
                + (use || name.equals(next.current()) ? " (current context)" : ""));
        return ExitCode.OK.number();
    }
}
