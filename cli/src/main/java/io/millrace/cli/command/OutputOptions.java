package io.millrace.cli.command;

import io.millrace.cli.output.Legible;
import io.millrace.cli.output.RecordJson;
import io.millrace.cli.output.RecordYaml;
import io.millrace.cli.output.Table;
import picocli.CommandLine.Option;

/** Options for the output format: a table for people, or JSON or YAML for scripts. */
public final class OutputOptions {
    enum Output {
        TABLE,
        JSON,
        YAML
    }

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FORMAT",
            defaultValue = "table",
            description = "Output format: ${COMPLETION-CANDIDATES}. Default: ${DEFAULT-VALUE}.")
    private Output output = Output.TABLE;

    /** Returns whether to call {@link #printValue}. */
    public boolean isForScripts() {
        return output != Output.TABLE;
    }

    /** Prints a value as JSON or YAML, depending on the options. */
    public void printValue(Terminal terminal, Object value) {
        String text = output == Output.YAML ? RecordYaml.of(value) : RecordJson.of(value);
        terminal.out().println(terminal.outIsTerminal() ? Legible.lines(text) : text);
    }

    public void print(Terminal terminal, Table table) {
        table.lines("", terminal.outStyle()).forEach(terminal.out()::println);
    }
}
