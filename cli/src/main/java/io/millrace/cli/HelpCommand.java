package io.millrace.cli;

import io.millrace.cli.command.ConnectionOptions;
import io.millrace.cli.command.ExitCode;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

@Command(
        name = "help",
        header = "Show help for a command.",
        footer = {"", "Examples:", "  millrace help produce", "  millrace help topic create", "  millrace help options"
        })
final class HelpCommand implements Callable<Integer> {
    @Parameters(arity = "0..*", paramLabel = "COMMAND", description = "Command name. Omit it to list all commands.")
    private List<String> path = new ArrayList<>();

    @Spec
    private CommandSpec spec = CommandSpec.create();

    @Override
    public Integer call() {
        CommandLine line = path.equals(List.of("options")) ? commonOptions() : command();
        line.usage(spec.commandLine().getOut(), spec.commandLine().getColorScheme());
        return ExitCode.OK.number();
    }

    private CommandLine commonOptions() {
        CommandSpec common = CommandSpec.forAnnotatedObject(new ConnectionOptions())
                .addOption(spec.root().findOption("--debug").toBuilder().build());
        common.usageMessage()
                .width(spec.usageMessage().width())
                .customSynopsis("millrace COMMAND [OPTIONS]")
                .description("Options of every command that connects to a cluster:")
                .footer(
                        "",
                        "These names are interchangeable:",
                        "  --dry-run, --validate-only",
                        "  --set, --config",
                        "  -o, --output, -f, --format (for output)",
                        "  --partition, --partitions; --topic, --topics; --group, --groups",
                        "  --since=-1h, --from time:-1h, --back 1h",
                        "  --until=-1h, --before time:-1h",
                        "",
                        "@FILE is replaced by the arguments in that file. Write @@ for a leading @.");
        return new CommandLine(common);
    }

    private CommandLine command() {
        CommandLine line = spec.root().commandLine();
        for (String name : path) {
            CommandLine deeper = line.getSubcommands().get(name);
            if (deeper == null) {
                throw new ParameterException(line, "unknown command '" + String.join(" ", path) + "'");
            }
            line = deeper;
        }
        return line;
    }
}
