package io.millrace.broker.config;

/**
 * Renders the reference of the settings from {@link Settings}, so that it always matches the code. The files are
 * {@code docs/reference/configuration.md} and the example {@code deploy/conf/millrace.yaml}. Pure.
 */
public final class ConfigReference {
    private static final int LINE = 110;

    private ConfigReference() {}

    /** Returns a file that starts a broker. Every other setting is commented out by a {@code #}, with its default. */
    public static String example() {
        StringBuilder file = new StringBuilder("""
                # Settings of a Millrace broker. Those behind a # have their default: take it away to change one.
                # docs/reference/configuration.md says their forms and ranges, docs/operate/operations.md how to run a cluster.
                # Rendered from io.millrace.broker.config.Settings; a test compares.
                """);
        for (Setting<?> setting : Settings.all()) {
            String standard = setting.defaultText();
            file.append('\n').append(comment(setting.meaning()));
            file.append(standard == null ? "" : "#").append(setting.key()).append(": ");
            file.append(standard == null ? "/var/lib/millrace" : standard);
            while (file.charAt(file.length() - 1) == ' ') {
                file.setLength(file.length() - 1);
            }
            file.append('\n');
        }
        return file.toString();
    }

    /** Wraps the text to lines that fit a terminal. */
    private static String comment(String text) {
        StringBuilder lines = new StringBuilder();
        StringBuilder line = new StringBuilder("#");
        for (String word : text.split(" ", -1)) {
            if (line.length() + 1 + word.length() > LINE) {
                lines.append(line).append('\n');
                line = new StringBuilder("#");
            }
            line.append(' ').append(word);
        }
        return lines.append(line).append('\n').toString();
    }

    public static String markdown() {
        StringBuilder page = new StringBuilder("""
                # Configuration of a broker

                <!-- Rendered from io.millrace.broker.config.Settings; change it there. A test compares. -->

                A broker reads a YAML file (`--config FILE`), then environment variables, then `--set key=value` options; the later wins.
                A key that does not exist, or a value out of its range, stops the start with a message that names the key and the range.
                Only `data-directory` must be set (`--data DIR` is the same). A key with dots is nested in YAML:

                ```yaml
                data-directory: /var/lib/millrace
                listen:
                  host: 127.0.0.1
                  port: 7070
                ```

                Sizes are written `64KiB`, `256MiB`, `1.5GiB`, `10MB` (a million bytes each); durations `250ms`, `30s`, `1h30m`, `7d`.

                | key | environment variable | form | default | range | meaning |
                | --- | --- | --- | --- | --- | --- |
                """);
        for (Setting<?> setting : Settings.all()) {
            String standard = setting.defaultText();
            page.append("| `").append(setting.key()).append("` | `").append(setting.environmentVariable());
            page.append("` | ").append(setting.form()).append(" | ");
            page.append(standard == null ? "(required)" : standard.isEmpty() ? "(empty)" : "`" + standard + "`");
            page.append(" | ")
                    .append(setting.range().isEmpty() ? "any" : setting.range())
                    .append(" | ");
            page.append(setting.meaning()).append(" |\n");
        }
        return page.toString();
    }
}
