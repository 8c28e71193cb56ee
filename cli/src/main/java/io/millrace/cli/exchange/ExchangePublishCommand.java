package io.millrace.cli.exchange;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.JsonObject;
import io.millrace.cli.command.WholeInput;
import io.millrace.client.MillraceClient;
import io.millrace.fields.Property;
import io.millrace.management.ExchangeMessage;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.List;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

@Command(
        name = "publish",
        header = "Publish one message to an exchange.",
        description = "Waits until the message is stored. Exits with 5 if it is not routed to any queue.",
        footer = {
            "",
            "Examples:",
            "  millrace exchange publish events --key order.paid --body 'order 17'",
            "  millrace exchange publish '' --key scans < scan.png",
            "  millrace exchange publish jobs --body now --properties '{\"priority\": 9}'"
        })
final class ExchangePublishCommand extends ClientCommand {
    @Parameters(paramLabel = "EXCHANGE", description = "Exchange name, or '' for the default exchange.")
    private String exchange = "";

    @Option(names = "--key", paramLabel = "KEY", description = "Routing key. Default: empty.")
    private String key = "";

    @Option(names = "--body", paramLabel = "TEXT", description = "Message body. Default: standard input, unchanged.")
    private @Nullable String body;

    @Option(
            names = "--properties",
            paramLabel = "JSON",
            converter = JsonObject.Converter.class,
            description = "Message properties, as a JSON object with fields such as content_type and headers.")
    private JsonObject properties = JsonObject.EMPTY;

    @Override
    protected void check() {
        rejectIf(body == null && terminal.inIsTerminal(), "specify --body, or redirect the standard input");
        List<String> known = Arrays.stream(Property.values()).map(Property::key).toList();
        for (String name : properties.fields().keySet()) {
            rejectIf(!known.contains(name), "unknown property '" + name + "': expected " + String.join(", ", known));
        }
    }

    @Override
    protected ExitCode run(MillraceClient client) throws IOException {
        byte[] bytes = body == null
                ? WholeInput.bytes("the standard input", terminal.in())
                : body.getBytes(StandardCharsets.UTF_8);
        if (!client.exchanges().publish(new ExchangeMessage(exchange, key, properties.fields(), bytes))) {
            throw new CliException(
                    ExitCode.REFUSED,
                    "the message was not stored, because it matches no queue; see 'millrace exchange bindings'");
        }
        print("published 1 message");
        return ExitCode.OK;
    }
}
