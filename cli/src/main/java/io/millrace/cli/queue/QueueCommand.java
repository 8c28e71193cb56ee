package io.millrace.cli.queue;

import io.millrace.cli.command.CommandGroup;
import picocli.CommandLine.Command;

@Command(
        name = "queue",
        header = "Manage work queues and their messages.",
        synopsisSubcommandLabel = "COMMAND",
        subcommands = {
            QueueCreateCommand.class,
            QueueDeclareCommand.class,
            QueueAlterCommand.class,
            QueueListCommand.class,
            QueueStatsCommand.class,
            QueueDescribeCommand.class,
            QueueExplainCommand.class,
            QueueConsumersCommand.class,
            QueueBrowseCommand.class,
            QueueGetCommand.class,
            QueueDeadCommand.class,
            QueueReturnCommand.class,
            QueueRedriveCommand.class,
            QueueRewindCommand.class,
            QueuePurgeCommand.class,
            QueueParkCommand.class,
            QueueUnparkCommand.class,
            QueuePostponeCommand.class,
            QueuePauseCommand.class,
            QueueResumeCommand.class,
            QueueDeleteCommand.class
        },
        footer = {
            "",
            "Examples:",
            "  millrace queue create emails --topic signups",
            "  millrace queue describe emails",
            "  millrace queue browse emails --dead",
            "  millrace queue redrive emails --reason timeout",
            "  millrace queue rewind emails --back 1h",
            "",
            "Use 'millrace work' to process the messages of a queue."
        })
public final class QueueCommand extends CommandGroup {
    public QueueCommand() {
        super(
                "missing subcommand: expected create, declare, alter, list, stats, describe, explain, consumers,"
                        + " browse, get, dead, return, redrive, rewind, purge, park, unpark, postpone, pause, resume or delete");
    }
}
