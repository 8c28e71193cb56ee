package io.millrace.cli;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ExitCode;
import io.millrace.cli.command.WholeInput;
import io.millrace.common.TextFiles;
import io.millrace.text.UndecodableTextException;
import java.io.File;
import java.io.IOException;
import java.io.InputStream;
import java.io.StreamTokenizer;
import java.io.StringReader;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/**
 * Replaces each {@code @FILE} by the arguments in that file, in picocli's syntax. Unlike picocli, it does not split a
 * message body or a JSON object into words, and it reads the encodings of {@link TextFiles}.
 */
final class ArgumentFiles {
    private final List<String> expanded = new ArrayList<>();

    private ArgumentFiles() {}

    static List<String> expand(List<String> arguments) throws IOException {
        ArgumentFiles files = new ArgumentFiles();
        for (String argument : arguments) {
            files.add(argument, new HashSet<>());
        }
        return files.expanded;
    }

    /** @param included the files that are already expanded, so that a file cannot include itself */
    private void add(String argument, Set<String> included) throws IOException {
        if (!argument.startsWith("@")) {
            expanded.add(argument);
            return;
        }
        String name = argument.substring(1);
        File file = new File(name);
        int last = expanded.size() - 1;
        if (name.startsWith("@")) {
            expanded.add(name);
        } else if (!file.canRead() || file.isDirectory()) {
            expanded.add(argument);
        } else if (last >= 0 && expanded.get(last).equals("--body")) {
            expanded.set(last, "--body-file=" + file.getAbsolutePath());
        } else if (included.add(file.getAbsolutePath())) {
            for (String word : split(read(file.toPath()))) {
                add(word, included);
            }
        }
    }

    private static String read(Path file) throws IOException {
        try (InputStream in = Files.newInputStream(file)) {
            return TextFiles.decode(WholeInput.bytes(file.toString(), in), file.toString());
        } catch (UndecodableTextException e) {
            throw new CliException(ExitCode.USAGE, String.valueOf(e.getMessage()), e);
        }
    }

    private static List<String> split(String text) throws IOException {
        String whole = text.strip();
        if (whole.startsWith("{") && whole.endsWith("}")) {
            return List.of(whole);
        }
        StreamTokenizer tokens = new StreamTokenizer(new StringReader(text));
        tokens.resetSyntax();
        tokens.wordChars('!', 0xff);
        tokens.whitespaceChars(0, ' ');
        tokens.commentChar('#');
        "\"'".chars().forEach(tokens::quoteChar);
        List<String> words = new ArrayList<>();
        while (tokens.nextToken() != StreamTokenizer.TT_EOF) {
            words.add(tokens.sval);
        }
        return words;
    }
}
