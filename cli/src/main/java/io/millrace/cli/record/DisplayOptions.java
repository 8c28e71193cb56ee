package io.millrace.cli.record;

import io.millrace.cli.command.Terminal;
import io.millrace.cli.command.Words;
import io.millrace.cli.output.RecordFormat;
import io.millrace.cli.output.TailFormat;
import io.millrace.cli.source.Decoding;
import io.millrace.client.MillraceClient;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Option;

/** The output options of {@code search} and {@code tail}. */
final class DisplayOptions {
    enum Format {
        TEXT,
        JSON,
        VALUE;

        @Override
        public String toString() {
            return Words.of(this);
        }
    }

    @Option(
            names = {"-f", "--format"},
            paramLabel = "FORMAT",
            defaultValue = "text",
            description = "Output format: ${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
    private Format format = Format.TEXT;

    @Option(
            names = "--decode",
            description = "Print keys and values that have a schema as JSON. The text format always does.")
    private boolean decodes;

    /** @param marked the text to highlight, or null for none */
    RecordFormat format(Terminal terminal, @Nullable Pattern marked) {
        if (format == Format.TEXT) {
            return new TailFormat(terminal.outStyle(), marked);
        }
        RecordFormat exact = format == Format.JSON ? RecordFormat.json() : RecordFormat.value();
        return terminal.outIsTerminal() ? RecordFormat.legible(exact) : exact;
    }

    boolean isExport() {
        return format == Format.JSON;
    }

    Decoding decoding(MillraceClient client, Terminal terminal) {
        Decoding.Mode exact = decodes ? Decoding.Mode.FOR_SCRIPTS : Decoding.Mode.OFF;
        return new Decoding(client, terminal, format == Format.TEXT ? Decoding.Mode.FOR_READING : exact);
    }
}
