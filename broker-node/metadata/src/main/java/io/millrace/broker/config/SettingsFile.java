package io.millrace.broker.config;

import io.millrace.error.ErrorCode;
import java.io.StringReader;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.yaml.snakeyaml.LoaderOptions;
import org.yaml.snakeyaml.Yaml;
import org.yaml.snakeyaml.error.MarkedYAMLException;
import org.yaml.snakeyaml.error.YAMLException;
import org.yaml.snakeyaml.nodes.MappingNode;
import org.yaml.snakeyaml.nodes.Node;
import org.yaml.snakeyaml.nodes.NodeTuple;
import org.yaml.snakeyaml.nodes.ScalarNode;
import org.yaml.snakeyaml.nodes.SequenceNode;
import org.yaml.snakeyaml.nodes.Tag;

/**
 * Reads settings from YAML, strictly. A file has one document, and each section and setting at most once. Every value
 * is the text as written: {@code no}, {@code 1.10} and {@code 07170} are not converted. Each error names the line.
 */
final class SettingsFile {
    /** A character that looks like a space, in a line's indentation or key, or directly after the key's colon. */
    private static final Pattern FALSE_SPACE = Pattern.compile("[^#:]*?:?([\\p{Zs}\\u200B&&[^ ]])");

    private final String name;
    private final Map<String, Entry> entries = new LinkedHashMap<>();
    /** The line of every section and setting read so far. */
    private final Map<String, Integer> lines = new HashMap<>();

    /** The value of a setting, and the line of its key. */
    record Entry(String value, int line) {}

    private SettingsFile(String name) {
        this.name = name;
    }

    /**
     * Returns the values by their dotted keys, in the order of the file. It does not check whether the settings exist.
     *
     * @param name of the file, for messages
     */
    static Map<String, Entry> read(String text, String name) {
        SettingsFile file = new SettingsFile(name);
        file.checkSpaces(text);
        file.readDocument(text);
        return file.entries;
    }

    /** Text that is copied from a web page often has such spaces, and YAML's own messages do not show them. */
    private void checkSpaces(String text) {
        List<String> rows = text.lines().toList();
        for (int row = 0; row < rows.size(); row++) {
            Matcher found = FALSE_SPACE.matcher(rows.get(row));
            if (found.lookingAt()) {
                int character = found.group(1).codePointAt(0);
                throw refused(String.format(
                        Locale.ROOT,
                        "%s has a %s (U+%04X) in line %d, column %d, which YAML does not read as a space. Replace it"
                                + " with an ordinary space",
                        name,
                        Character.getName(character).toLowerCase(Locale.ROOT),
                        character,
                        row + 1,
                        found.start(1) + 1));
            }
        }
    }

    private void readDocument(String text) {
        try {
            Iterator<Node> documents = new Yaml(new LoaderOptions())
                    .composeAll(new StringReader(text))
                    .iterator();
            Node root = documents.hasNext() ? documents.next() : null;
            if (documents.hasNext()) {
                throw refused(name + " contains more than one YAML document; the second starts in line "
                        + line(documents.next()) + ": remove the '---' before it");
            }
            if (root != null) {
                readSection("", root);
            }
        } catch (MarkedYAMLException e) {
            throw refused(name + " is not valid YAML: " + e.getProblem() + " (line "
                    + (e.getProblemMark().getLine() + 1) + ")");
        } catch (YAMLException e) {
            throw refused(name + " is not valid YAML: " + e.getMessage());
        }
    }

    /** @param path empty: the whole document */
    private void readSection(String path, Node section) {
        if (isEmpty(section)) {
            return;
        }
        if (!(section instanceof MappingNode mapping) || section.isTwoStepsConstruction()) {
            throw refused((path.isEmpty() ? name : path) + ": found " + kind(section) + " where settings were expected "
                    + place(section) + missingBlank(section));
        }
        for (NodeTuple tuple : mapping.getValue()) {
            if (!(tuple.getKeyNode() instanceof ScalarNode key)) {
                throw refused(
                        kind(tuple.getKeyNode()) + " was found instead of a setting name " + place(tuple.getKeyNode()));
            }
            readSetting(path.isEmpty() ? key.getValue() : path + "." + key.getValue(), line(key), tuple.getValueNode());
        }
    }

    private void readSetting(String key, int line, Node value) {
        Integer earlier = lines.putIfAbsent(key, line);
        if (earlier != null) {
            throw refused(key + " appears twice in " + name + ", in lines " + earlier + " and " + line
                    + ". Merge the two entries, or remove one");
        }
        if (value instanceof MappingNode || isSection(key)) {
            readSection(key, value);
        } else {
            entries.put(key, new Entry(text(key, value), line));
        }
    }

    private static boolean isSection(String key) {
        return Settings.all().stream().anyMatch(setting -> setting.key().startsWith(key + "."));
    }

    private String text(String key, Node value) {
        if (value instanceof ScalarNode scalar) {
            return isEmpty(scalar) ? "" : scalar.getValue();
        }
        if (value instanceof SequenceNode list && key.equals(Settings.SEEDS.key())) {
            List<String> seeds = new ArrayList<>();
            list.getValue().forEach(seed -> seeds.add(text(key + "[" + seeds.size() + "]", seed)));
            return String.join(",", seeds);
        }
        throw refused(key + ": found " + kind(value) + " where a single value was expected " + place(value));
    }

    /** Whether the value is empty or YAML's null. */
    private static boolean isEmpty(Node node) {
        return node.getTag().equals(Tag.NULL);
    }

    private static String kind(Node node) {
        return node instanceof ScalarNode ? "a scalar" : node instanceof SequenceNode ? "a list" : "a section";
    }

    private String place(Node node) {
        return "(" + name + ", line " + line(node) + ")";
    }

    private static int line(Node node) {
        return node.getStartMark().getLine() + 1;
    }

    /** Returns the message for a missing blank, as in {@code port:7170}, which YAML reads as a text. */
    private static String missingBlank(Node node) {
        String first = node instanceof ScalarNode scalar ? scalar.getValue().split("\\s", 2)[0] : "";
        return first.matches("[\\w.-]+:[^:]+") ? "; '" + first + "' needs a space after the colon" : "";
    }

    private static ConfigException refused(String message) {
        return new ConfigException(ErrorCode.INVALID_CONFIG, message + ".");
    }
}
