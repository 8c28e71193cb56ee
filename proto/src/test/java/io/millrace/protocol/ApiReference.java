package io.millrace.protocol;

import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Renders protocol files as a page, with the comments that stand above what they say. Knows the layout of our files, not all of protobuf. */
final class ApiReference {
    private static final Pattern BLOCK = Pattern.compile("(service|message|enum|oneof) (\\w+) \\{(\\})?");
    private static final Pattern CALL =
            Pattern.compile("rpc (\\w+)\\((stream )?(\\w+)\\) returns \\((stream )?(\\w+)\\);");
    private static final Pattern FIELD = Pattern.compile("(repeated |optional )?(map<.+>|[\\w.]+) (\\w+) = (\\d+);");
    private static final Pattern VALUE = Pattern.compile("(\\w+) = (\\d+);");

    /** In the order of their beginnings; a oneof belongs to its message. */
    private final List<Block> blocks = new ArrayList<>();

    private final Deque<String> open = new ArrayDeque<>();
    private final List<String> comment = new ArrayList<>();

    /** @param name with that of the message around it, where there is one */
    private record Block(String kind, String name, List<String> comment, List<Line> lines) {}

    /**
     * A call, field or value.
     *
     * @param words what the pattern found
     * @param choice the oneof around it; empty: none
     */
    private record Line(List<String> words, String choice, List<String> comment) {}

    void add(List<String> file) {
        for (String line : file) {
            String text = line.strip();
            if (text.startsWith("//")) {
                comment.add(text.substring(2));
            } else {
                take(text);
                comment.clear();
            }
        }
    }

    private void take(String text) {
        Matcher block = BLOCK.matcher(text);
        if (block.matches()) {
            String name = block.group(2);
            if (!block.group(1).equals("oneof")) {
                String outer = open.isEmpty() ? "" : open.getFirst() + " ";
                name = outer + name;
                blocks.add(new Block(block.group(1), name, List.copyOf(comment), new ArrayList<>()));
            }
            if (block.group(3) == null) {
                open.push(name);
            }
        } else if (text.equals("}")) {
            open.pop();
        } else {
            for (Pattern pattern : List.of(CALL, FIELD, VALUE)) {
                Matcher found = pattern.matcher(text);
                if (found.matches() && !open.isEmpty()) {
                    addLine(found);
                    return;
                }
            }
        }
    }

    private void addLine(Matcher found) {
        List<String> words = new ArrayList<>();
        for (int group = 1; group <= found.groupCount(); group++) {
            words.add(found.group(group) == null ? "" : found.group(group).strip());
        }
        // The block that this line is in; a oneof has none of its own.
        String choice = "";
        String owner = open.getFirst();
        if (!isBlock(owner)) {
            choice = owner;
            owner = open.stream().skip(1).findFirst().orElseThrow();
        }
        String named = owner;
        blocks.stream()
                .filter(block -> block.name().equals(named))
                .findFirst()
                .orElseThrow()
                .lines()
                .add(new Line(words, choice, List.copyOf(comment)));
    }

    private boolean isBlock(String name) {
        return blocks.stream().anyMatch(block -> block.name().equals(name));
    }

    String markdown() {
        StringBuilder page = new StringBuilder("""
                # API

                <!-- Rendered by ApiReferenceTest from proto/src/main/protobuf/millrace/v1; change it there. The test compares. -->

                All gRPC calls of a broker, on port 7070. [clients.md](../develop/clients.md) shows how to use them from any language. Errors are returned as [ErrorDetail](#errordetail), with the codes of [errors.md](errors.md).
                Field numbers are permanent, and both sides ignore unknown fields.
                """);
        blocks.stream().filter(block -> block.kind().equals("service")).forEach(block -> service(page, block));
        page.append("\n## Messages\n");
        blocks.stream().filter(block -> !block.kind().equals("service")).forEach(block -> type(page, block));
        return page.toString();
    }

    private void service(StringBuilder page, Block service) {
        page.append("\n## ").append(service.name()).append("\n").append(paragraphs(service.comment()));
        for (Line call : service.lines()) {
            List<String> words = call.words();
            page.append("\n### ").append(words.get(0)).append("\n\n");
            page.append(words.get(1).isEmpty() ? "" : "stream of ")
                    .append(link(words.get(2), ""))
                    .append(" → ");
            page.append(words.get(3).isEmpty() ? "" : "stream of ")
                    .append(link(words.get(4), ""))
                    .append("\n");
            page.append(paragraphs(call.comment()));
        }
    }

    private void type(StringBuilder page, Block type) {
        page.append("\n### ").append(type.name()).append("\n").append(paragraphs(type.comment()));
        if (type.lines().isEmpty()) {
            page.append("\nNo fields.\n");
        } else if (type.kind().equals("enum")) {
            page.append("\n| number | value | |\n| --- | --- | --- |\n");
            type.lines()
                    .forEach(line -> row(
                            page, line, line.words().get(1), "`" + line.words().get(0) + "`"));
        } else {
            page.append("\n| number | field | type | |\n| --- | --- | --- | --- |\n");
            for (Line line : type.lines()) {
                List<String> words = line.words();
                String label = words.get(0).isEmpty() ? "" : words.get(0) + " ";
                row(page, line, words.get(3), "`" + words.get(2) + "`", label + link(words.get(1), type.name()));
            }
        }
    }

    private static void row(StringBuilder page, Line line, String... cells) {
        String remark = (line.choice().isEmpty() ? "" : "One of `" + line.choice() + "`. ")
                + line.comment().stream().map(String::strip).collect(Collectors.joining(" "));
        page.append("| ").append(String.join(" | ", cells)).append(" |");
        page.append(remark.isBlank() ? "" : " " + plain(remark.strip()).replace("|", "\\|"))
                .append(" |\n");
    }

    /** A type, with a link where it stands on this page. The nearest one of its name is meant, as protobuf has it. */
    private String link(String type, String scope) {
        String around = scope;
        while (true) {
            String name = (around + " " + type).strip();
            if (isBlock(name)) {
                return "[" + type + "](#" + name.toLowerCase(Locale.ROOT).replace(' ', '-') + ")";
            }
            if (around.isEmpty()) {
                return "`" + type + "`";
            }
            around = around.substring(0, Math.max(0, around.lastIndexOf(' ')));
        }
    }

    /** Lines that are set in by three blanks begin a point of a list, those that are set in further go on with it. */
    private static String paragraphs(List<String> comment) {
        List<StringBuilder> blocks = new ArrayList<>();
        boolean isInList = false;
        boolean isNew = true;
        for (String line : comment) {
            boolean isPoint = line.matches(" {3}\\S.*");
            if (line.isBlank()) {
                isNew = true;
                continue;
            }
            String text = plain(line.strip().replaceAll(" {2,}", ": "));
            if (isPoint && isInList && !isNew) {
                blocks.get(blocks.size() - 1).append("\n- ").append(text);
            } else if (isPoint || isNew) {
                blocks.add(new StringBuilder(isPoint ? "- " : "").append(text));
            } else {
                blocks.get(blocks.size() - 1).append(' ').append(text);
            }
            isInList = isPoint || (isInList && !isNew);
            isNew = false;
        }
        return blocks.stream().map(block -> "\n" + block + "\n").collect(Collectors.joining());
    }

    private static String plain(String text) {
        return text.replace("<", "&lt;");
    }
}
