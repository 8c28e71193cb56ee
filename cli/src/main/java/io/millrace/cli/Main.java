package io.millrace.cli;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ErrorReport;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.Terminal;
import io.millrace.cli.command.TerminalCommand;
import io.millrace.cli.input.TextCheck;
import io.millrace.cli.output.Legible;
import io.millrace.cli.output.Style;
import io.millrace.output.ClosedPipeException;
import io.millrace.output.StandardOutput;
import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.PrintStream;
import java.io.PrintWriter;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Help.Ansi;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/** The entry point of the command line tool. */
public final class Main {
    private static final List<String> SELECTIONS = List.of("--range", "--partition", "--partitions");

    private Main() {}

    public static void main(String[] args) {
        // The logger reads this property when it is first used, so it must be set before anything else.
        if (Arrays.asList(args).contains("--debug")) {
            System.setProperty("millrace.cli.log.level", "DEBUG");
        }
        Terminal terminal = terminal();
        int exitCode = run(terminal, args);
        terminal.err().flush();
        System.exit(exitCode);
    }

    /** Runs the tool and returns its exit code, without ending the process. */
    public static int run(Terminal terminal, String... args) {
        int exitCode = execute(terminal, List.of(args));
        terminal.out().flush();
        try {
            terminal.rawOut().check();
        } catch (ClosedPipeException e) {
            return exitCode;
        } catch (IOException e) {
            terminal.err().println(terminal.errStyle().bad("millrace: ") + e.getMessage());
            return exitCode == ExitCode.OK.number() ? ExitCode.FAILURE.number() : exitCode;
        }
        return exitCode;
    }

    private static int execute(Terminal terminal, List<String> typed) {
        CommandLine line = commandLine(terminal, typed);
        List<String> arguments;
        try {
            arguments = OptionAliases.translate(line.getCommandSpec(), ArgumentFiles.expand(typed));
        } catch (IOException | CliException e) {
            return failure(terminal, line.getCommand(), e, null);
        }
        if (!arguments.stream().allMatch(TextCheck::isIntact)) {
            // The warning does not quote the argument, which may be a secret.
            terminal.err()
                    .println("millrace: an argument is not UTF-8 text, so some of its characters were replaced."
                            + " Use UTF-8 in the terminal or the script, and install the locale C.UTF-8.");
        }
        return line.execute(arguments.toArray(String[]::new));
    }

    private static Terminal terminal() {
        List<String> terminals =
                Arrays.asList(System.getProperty("millrace.terminal", "").split(","));
        String home = System.getProperty("millrace.home");
        StandardOutput out = StandardOutput.ofProcess();
        return new Terminal(
                System.in,
                out,
                new PrintStream(new BufferedOutputStream(out), terminals.contains("out"), StandardCharsets.UTF_8),
                new PrintStream(new FileOutputStream(FileDescriptor.err), true, StandardCharsets.UTF_8),
                terminals.contains("in"),
                terminals.contains("out"),
                terminals.contains("err"),
                System.getenv(),
                System::nanoTime,
                home == null ? null : Path.of(home));
    }

    /** Returns the parser with all commands. */
    static CommandLine commandLine(Terminal terminal) {
        return commandLine(terminal, List.of());
    }

    private static CommandLine commandLine(Terminal terminal, List<String> arguments) {
        RootCommand root = new RootCommand();
        CommandLine line = new CommandLine(root, TerminalCommand.factory(terminal));
        // The settings below apply only to subcommands that were added before.
        RootCommand.subcommandsFor(arguments).forEach(line::addSubcommand);
        boolean colour = terminal.outStyle() == Style.COLOUR;
        line.setColorScheme(CommandLine.Help.defaultColorScheme(colour ? Ansi.ON : Ansi.OFF));
        line.setOut(new PrintWriter(terminal.out(), true, StandardCharsets.UTF_8));
        line.setErr(new PrintWriter(terminal.err(), true, StandardCharsets.UTF_8));
        line.setCaseInsensitiveEnumValuesAllowed(true);
        line.setUsageHelpAutoWidth(false);
        line.setUsageHelpWidth(100);
        line.setParameterExceptionHandler((error, ignored) -> usage(terminal, error));
        line.setExecutionExceptionHandler((error, failed, parsed) -> failure(terminal, root, error, parsed));
        line.setExpandAtFiles(false);
        line.setHelpFactory(CommandHelp::new);
        line.setExecutionStrategy(parsed -> {
            parsed.asCommandLineList().forEach(Main::checkSelections);
            return new CommandLine.RunLast().execute(parsed);
        });
        return line;
    }

    /** With unset variables, {@code --range $A,$B} would be the same as no option, and select everything. */
    private static void checkSelections(CommandLine command) {
        for (OptionSpec option : command.getParseResult().matchedOptions()) {
            if (SELECTIONS.contains(option.longestName())
                    && option.stringValues().isEmpty()) {
                throw new ParameterException(command, option.longestName() + " requires at least one value");
            }
        }
    }

    private static int usage(Terminal terminal, ParameterException reported) {
        ParameterException error = firstMistake(reported);
        terminal.err().println(terminal.errStyle().bad("millrace: ") + describe(error));
        UnmatchedArgumentException.printSuggestions(error, terminal.err());
        terminal.err()
                .println("Run '" + error.getCommandLine().getCommandSpec().qualifiedName() + " --help' for usage.");
        return ExitCode.USAGE.number();
    }

    /** The parser reports the innermost command first, but in {@code create topic t} the mistake is the first word. */
    private static ParameterException firstMistake(ParameterException reported) {
        ParameterException first = reported;
        for (CommandLine outer = reported.getCommandLine().getParent(); outer != null; outer = outer.getParent()) {
            if (!outer.getUnmatchedArguments().isEmpty()) {
                first = new UnmatchedArgumentException(outer, outer.getUnmatchedArguments());
            }
        }
        return first;
    }

    private static String describe(ParameterException error) {
        if (!(error instanceof UnmatchedArgumentException unmatched)
                || unmatched.getUnmatched().isEmpty()) {
            return String.valueOf(error.getMessage());
        }
        String word = " '" + unmatched.getUnmatched().getFirst() + "'";
        if (unmatched.isUnknownOption()) {
            return "unknown option" + word;
        }
        return (error.getCommandLine().getSubcommands().isEmpty() ? "unexpected argument" : "unknown command") + word;
    }

    private static int failure(Terminal terminal, RootCommand root, Exception error, @Nullable ParseResult parsed) {
        terminal.out().flush();
        ErrorReport report = ErrorReport.of(error, bootstrap(parsed));
        terminal.err().println(terminal.errStyle().bad("millrace: ") + Legible.lines(report.message()));
        if (!report.hint().isEmpty()) {
            terminal.err().println("  " + report.hint());
        }
        if (root.debug()) {
            error.printStackTrace(terminal.err());
        }
        return report.exitCode().number();
    }

    /** Returns the brokers that the command tried to connect to; null if it did not. */
    private static @Nullable String bootstrap(@Nullable ParseResult parsed) {
        ParseResult deepest = parsed;
        while (deepest != null && deepest.hasSubcommand()) {
            deepest = deepest.subcommand();
        }
        return deepest != null && deepest.commandSpec().userObject() instanceof ClientCommand command
                ? command.connection.lookedAt()
                : null;
    }
}
