package io.millrace.cli.cluster;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Table;
import io.millrace.client.ClusterDescription;
import io.millrace.client.MillraceClient;
import io.millrace.client.UnreadyClients;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code cluster secure --check}. */
@Command(
        name = "secure",
        header = "Check which clients would be refused if the cluster were secured.",
        description =
                "Brokers with the setting 'security: brokers' serve clients without TLS or without a login, and count"
                        + " them. 'security: on' refuses them.",
        footer = {
            "",
            "Examples:",
            "  millrace cluster secure --check",
            "",
            "Ends with 0 if no client would be refused, and with 1 if there are some, or if a broker does not count."
        })
final class ClusterSecureCommand extends ListingCommand {
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    @Option(names = "--check", description = "List the clients. Nothing is changed.")
    private boolean isCheck;

    /** The answer of one broker. */
    record Answer(int broker, UnreadyClients unready) {}

    @Override
    protected void check() {
        if (!isCheck) {
            throw usage("--check must be given: the setting 'security' secures a broker (docs/operate/security.md)");
        }
    }

    @Override
    protected ExitCode run(MillraceClient client) {
        List<Answer> answers = new ArrayList<>();
        for (ClusterDescription.Broker broker : client.admin().describeCluster().brokers()) {
            if (!broker.state().equals("removed")) {
                try (MillraceClient alone =
                        connection.openAlone(terminal, broker.host() + ":" + broker.port(), PATIENCE)) {
                    answers.add(new Answer(broker.id(), alone.access().unreadyClients()));
                }
            }
        }
        boolean isReady = answers.stream()
                .map(Answer::unready)
                .allMatch(each -> each.since() != null && each.clients().isEmpty());
        if (isForScripts()) {
            printValue(answers);
        } else {
            show(answers);
        }
        return isReady ? ExitCode.OK : ExitCode.FAILURE;
    }

    private void show(List<Answer> answers) {
        Table clients = new Table(">BROKER", "ADDRESS", "CLIENT", "USER", "REASON", ">CALLS", "LAST");
        boolean isEmpty = true;
        for (Answer answer : answers) {
            for (UnreadyClients.Client each : answer.unready().clients()) {
                isEmpty = false;
                clients.row(
                        answer.broker(),
                        each.address(),
                        each.clientId().isEmpty() ? "-" : each.clientId(),
                        each.user().isEmpty() ? "-" : each.user(),
                        each.reason().name().toLowerCase(Locale.ROOT).replace('_', ' '),
                        Figures.count(each.calls()),
                        each.last());
            }
        }
        if (!isEmpty) {
            print(clients);
            print("");
        }
        for (Answer answer : answers) {
            UnreadyClients unready = answer.unready();
            print("broker " + answer.broker() + " "
                    + (unready.since() == null
                            ? "does not count: it needs the setting 'security: brokers'"
                            : "has counted since " + unready.since() + ": "
                                    + unready.clients().size()
                                    + (unready.clients().size() == 1 ? " client" : " clients")
                                    + (unready.forgotten() == 0
                                            ? ""
                                            : ", and " + unready.forgotten() + " more that are not listed")));
        }
    }
}
