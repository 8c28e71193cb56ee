package io.millrace.cli.exchange;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ClientCommand;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.WholeInput;
import io.millrace.client.MillraceClient;
import io.millrace.management.ExchangeMessage;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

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
    @Mixin
    private MessageOptions message = new MessageOptions();

    @Option(
            names = "--body",
            paramLabel = "TEXT",
            description = "Message body, or @FILE for the content of a file. Default: standard input, unchanged.")
    private @Nullable String body;

    @Option(
            names = "--body-file",
            paramLabel = "FILE",
            description = "File with the message body, which is sent unchanged.")
    private @Nullable Path bodyFile;

    @Override
    protected void check() {
        rejectIf(body != null && bodyFile != null, "specify only one message body");
        rejectIf(
                body == null && bodyFile == null && terminal.inIsTerminal(),
                "specify --body, or redirect the standard input");
        rejectIf(!message.problem().isEmpty(), message.problem());
    }

    @Override
    protected ExitCode run(MillraceClient client) throws IOException {
        byte[] bytes = readBody();
        if (!client.exchanges()
                .publish(new ExchangeMessage(message.exchange, message.key, message.properties.fields(), bytes))) {
            throw new CliException(
                    ExitCode.REFUSED,
                    "the message was not stored, because it matches no queue; see 'millrace exchange route'");
        }
        print("published 1 message");
        return ExitCode.OK;
    }

    private byte[] readBody() throws IOException {
        if (bodyFile != null) {
            try (InputStream in = Files.newInputStream(bodyFile)) {
                return WholeInput.bytes(bodyFile.toString(), in);
            }
        }
        if (body == null) {
            return WholeInput.bytes("the standard input", terminal.in());
        }
        if (body.startsWith("@")) {
            printError(
                    "No file was read: the body is the text that begins with @. To require a file, use --body-file.");
        }
        return body.getBytes(StandardCharsets.UTF_8);
    }
}
