package io.millrace.cli;

import io.millrace.cli.access.AllowCommand;
import io.millrace.cli.access.DenyCommand;
import io.millrace.cli.access.LoginCommand;
import io.millrace.cli.access.LogoutCommand;
import io.millrace.cli.access.RulesCommand;
import io.millrace.cli.access.TokenCommand;
import io.millrace.cli.access.UserCommand;
import io.millrace.cli.access.WhoAmICommand;
import io.millrace.cli.access.WhyCommand;
import io.millrace.cli.backup.BackupCommand;
import io.millrace.cli.bench.BenchCommand;
import io.millrace.cli.cert.CertCommand;
import io.millrace.cli.cluster.ClusterCommand;
import io.millrace.cli.cluster.ClusterStatusCommand;
import io.millrace.cli.cluster.NodeLabelCommand;
import io.millrace.cli.cluster.VerifyCommand;
import io.millrace.cli.command.ElsewhereCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.HelpSections;
import io.millrace.cli.command.Version;
import io.millrace.cli.connection.ConnectionCommand;
import io.millrace.cli.definitions.DefinitionsCommand;
import io.millrace.cli.demo.DemoCommand;
import io.millrace.cli.doctor.DoctorCommand;
import io.millrace.cli.exchange.ExchangeCommand;
import io.millrace.cli.group.GroupCommand;
import io.millrace.cli.mirror.MirrorCommand;
import io.millrace.cli.namespace.NamespaceCommand;
import io.millrace.cli.policy.PolicyCommand;
import io.millrace.cli.queue.QueueCommand;
import io.millrace.cli.quota.QuotaCommand;
import io.millrace.cli.record.ConsumeCommand;
import io.millrace.cli.record.ProduceCommand;
import io.millrace.cli.record.SearchCommand;
import io.millrace.cli.record.TailCommand;
import io.millrace.cli.record.WorkCommand;
import io.millrace.cli.schema.SchemaCommand;
import io.millrace.cli.topic.TopicCommand;
import io.millrace.cli.transaction.TransactionCommand;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.Callable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ScopeType;
import picocli.CommandLine.Spec;

/** The {@code millrace} command itself: lists the subcommands. */
@Command(
        name = "millrace",
        versionProvider = Version.class,
        synopsisSubcommandLabel = "COMMAND",
        description = "A distributed commit log: ordered, durable, replayable streams of records.",
        footer = {
            "",
            "Getting started:",
            "  millrace demo                          # write and verify 200,000 events",
            "  millrace broker --data ./data          # start a local broker",
            "  millrace topic create flights --partitions 8",
            "  millrace produce flights events.ndjson --key /origin --timestamp /date",
            "  millrace consume flights --max 10"
        })
final class RootCommand implements Callable<Integer>, HelpSections {
    private static final List<Class<?>> SUBCOMMANDS = List.of(
            DemoCommand.class,
            ElsewhereCommand.Broker.class,
            TopicCommand.class,
            ProduceCommand.class,
            ConsumeCommand.class,
            TailCommand.class,
            SearchCommand.class,
            SchemaCommand.class,
            GroupCommand.class,
            QueueCommand.class,
            TransactionCommand.class,
            WorkCommand.class,
            ExchangeCommand.class,
            PolicyCommand.class,
            DefinitionsCommand.class,
            ConnectionCommand.class,
            NamespaceCommand.class,
            QuotaCommand.class,
            ClusterCommand.class,
            ClusterStatusCommand.class,
            BackupCommand.class,
            MirrorCommand.class,
            VerifyCommand.class,
            BenchCommand.class,
            DoctorCommand.class,
            ContextCommand.class,
            CertCommand.class,
            LoginCommand.class,
            LogoutCommand.class,
            WhoAmICommand.class,
            UserCommand.class,
            TokenCommand.class,
            AllowCommand.class,
            DenyCommand.class,
            RulesCommand.class,
            WhyCommand.class,
            ElsewhereCommand.Inspect.class,
            NodeLabelCommand.class,
            VersionCommand.class,
            CompletionCommand.class,
            HelpCommand.class);

    @Option(
            names = {"-h", "--help"},
            usageHelp = true,
            scope = ScopeType.INHERIT,
            description = "Show this help.")
    @SuppressWarnings("UnusedVariable") // read by picocli
    private boolean help;

    @Option(
            names = {"-V", "--version"},
            versionHelp = true,
            description = "Show the version.")
    @SuppressWarnings("UnusedVariable") // read by picocli
    private boolean version;

    @Option(
            names = "--debug",
            scope = ScopeType.INHERIT,
            description = "Show the client's log and the stack trace of an error.")
    private boolean debug;

    @Spec
    private CommandSpec spec = CommandSpec.create();

    /**
     * Returns the subcommands that are needed to run these arguments. This is usually only the named one, because
     * reading the options of all commands takes longer than a short command itself.
     */
    static List<Class<?>> subcommandsFor(List<String> arguments) {
        for (Class<?> type : SUBCOMMANDS) {
            boolean describesOthers = type == HelpCommand.class || type == CompletionCommand.class;
            String name =
                    Objects.requireNonNull(type.getAnnotation(Command.class)).name();
            if (!describesOthers && !arguments.isEmpty() && name.equals(arguments.get(0))) {
                return List.of(type);
            }
        }
        return SUBCOMMANDS;
    }

    @Override
    public Map<String, String> headings() {
        return Map.of(
                "topic",
                "Topics and queues",
                "exchange",
                "AMQP",
                "client",
                "Operations",
                "context",
                "Access",
                "inspect",
                "Other commands");
    }

    boolean debug() {
        return debug;
    }

    @Override
    public Integer call() {
        CommandLine line = spec.commandLine();
        line.usage(line.getErr(), line.getColorScheme());
        return ExitCode.USAGE.number();
    }
}
