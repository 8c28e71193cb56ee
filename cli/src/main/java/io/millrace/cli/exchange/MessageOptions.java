package io.millrace.cli.exchange;

import io.millrace.cli.command.JsonObject;
import io.millrace.fields.Property;
import java.util.Arrays;
import java.util.List;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

/** The parts of a message that determine its route. */
final class MessageOptions {
    @Parameters(paramLabel = "EXCHANGE", description = "Exchange name, or '' for the default exchange.")
    String exchange = "";

    @Option(names = "--key", paramLabel = "KEY", description = "Routing key. Default: empty.")
    String key = "";

    @Option(
            names = "--properties",
            paramLabel = "JSON",
            converter = JsonObject.Converter.class,
            description = "Message properties, as a JSON object with fields such as content_type and headers.")
    JsonObject properties = JsonObject.EMPTY;

    /** Returns why the options are invalid; empty if they are valid. */
    String problem() {
        List<String> known = Arrays.stream(Property.values()).map(Property::key).toList();
        return properties.fields().keySet().stream()
                .filter(name -> !known.contains(name))
                .findFirst()
                .map(name -> "unknown property '" + name + "': expected " + String.join(", ", known))
                .orElse("");
    }
}
