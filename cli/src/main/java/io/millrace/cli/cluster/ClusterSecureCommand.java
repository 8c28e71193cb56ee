package io.millrace.cli.cluster;

import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.ListingCommand;
import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Table;
import io.millrace.client.MillraceClient;
import io.millrace.client.admin.ClusterDescription;
import io.millrace.client.admin.UnreadyClients;
import io.millrace.text.Addresses;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** {@code cluster secure --check}. */
@Command(
        name = "secure",
        header = "List the clients that would be rejected if security were enforced.",
        description = "With 'security: brokers', a broker accepts clients without TLS or authentication, and"
                + " records them. With 'security: on', it rejects them.",
        footer = {
            "",
            "Examples:",
            "  millrace cluster secure --check",
            "",
            "Exits with 0 if no client would be rejected. Exits with 1 if some would be, or if a broker does not run with 'security: brokers'."
        })
final class ClusterSecureCommand extends ListingCommand {
    private static final Duration PATIENCE = Duration.ofSeconds(10);

    @Option(
            names = {"--check", "--dry-run"},
            description = "List the clients without changing anything.")
    private boolean isCheck;

    /** The answer of one broker. */
    record Answer(int broker, UnreadyClients unready) {}

    @Override
    protected void check() {
        rejectIf(
                !isCheck,
                "--check is required; to secure a broker, use the 'security' setting (see"
                        + " docs/operate/security.md)");
    }

    @Override
    protected ExitCode run(MillraceClient client) {
        List<Answer> answers = new ArrayList<>();
        for (ClusterDescription.Broker broker : client.admin().describeCluster().brokers()) {
            if (!broker.state().equals("removed")) {
                try (MillraceClient alone =
                        connection.openAlone(terminal, Addresses.format(broker.host(), broker.port()), PATIENCE)) {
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
                            ? "does not record such clients: it requires the setting 'security: brokers'"
                            : "has been recording since " + unready.since() + ": "
                                    + unready.clients().size()
                                    + (unready.clients().size() == 1 ? " client" : " clients")
                                    + (unready.forgotten() == 0
                                            ? ""
                                            : ", and " + unready.forgotten() + " more that are not listed")));
        }
    }
}
