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
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
        name = "set",
        header = "Give a cluster a name, or a name another cluster.",
        footer = {
            "",
            "Examples:",
            "  millrace context set staging --bootstrap 10.0.0.1:7070,10.0.0.2:7070",
            "  millrace context set tunnel --bootstrap localhost:7070 --forward --use",
            "  millrace context set production --bootstrap 10.0.0.1:7070 --ca certs/ca.pem",
            "",
            "The first one is in use from then on."
        })
final class ContextSetCommand extends TerminalCommand {
    @Parameters(paramLabel = "NAME", description = "Letters, digits, - and _.")
    private String name = "";

    @Option(
            names = {"-b", "--bootstrap"},
            paramLabel = "HOST:PORT",
            required = true,
            description = "Brokers to ask first, one or more with commas between them.")
    private String bootstrap = "";

    @Option(
            names = "--forward",
            description = "Talk to these brokers alone, which pass on what others lead: for a port forward, a load"
                    + " balancer, containers.")
    private boolean forward;

    @Option(
            names = "--namespace",
            paramLabel = "NAME",
            description = "The namespace of all names; see 'millrace namespace'.")
    private String namespace = "";

    @Mixin
    private TlsOptions tls = new TlsOptions();

    @Option(names = "--use", description = "Use it from now on.")
    private boolean use;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() throws IOException {
        if (!Context.isName(name)) {
            throw new ParameterException(
                    spec.commandLine(), "a context has a name of letters, digits, - and _, not '" + name + "'");
        }
        try {
            var unused = ClientConfig.of(bootstrap);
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
        terminal.err().println(name + " is " + bootstrap + (use || name.equals(next.current()) ? ", and in use" : ""));
        return ExitCode.OK.number();
    }
}
