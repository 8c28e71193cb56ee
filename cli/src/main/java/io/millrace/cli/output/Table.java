package io.millrace.cli.output;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;

/**
 * Formats columns of text under their headings, separated by two spaces. Not thread safe. Cells are {@link Legible} and
 * have one line. A heading that starts with {@code >} aligns its column to the right.
 */
public final class Table {
    private final List<String> heads = new ArrayList<>();
    private final List<Boolean> toTheRight = new ArrayList<>();
    private final List<List<String>> rows = new ArrayList<>();

    public Table(String... heads) {
        for (String head : heads) {
            boolean right = head.startsWith(">");
            this.heads.add(right ? head.substring(1) : head);
            toTheRight.add(right);
        }
    }

    public Table row(Object... cells) {
        if (cells.length != heads.size()) {
            throw new IllegalArgumentException(
                    "the row has " + cells.length + " cells, but the table has " + heads.size() + " columns");
        }
        rows.add(Arrays.stream(cells).map(String::valueOf).map(Legible::text).toList());
        return this;
    }

    /** Returns the lines, headings first; each line starts with {@code indent}. */
    public List<String> lines(String indent, Style style) {
        int[] widths = new int[heads.size()];
        widen(widths, heads);
        rows.forEach(row -> widen(widths, row));
        List<String> lines = new ArrayList<>();
        lines.add(indent + style.strong(line(heads, widths)));
        for (List<String> row : rows) {
            lines.add(indent + line(row, widths));
        }
        return lines;
    }

    private static void widen(int[] widths, List<String> cells) {
        for (int column = 0; column < widths.length; column++) {
            widths[column] = Math.max(widths[column], cells.get(column).length());
        }
    }

    private String line(List<String> cells, int[] widths) {
        StringBuilder line = new StringBuilder();
        for (int column = 0; column < widths.length; column++) {
            String cell = cells.get(column);
            String blanks = " ".repeat(widths[column] - cell.length());
            line.append(column == 0 ? "" : "  ");
            line.append(toTheRight.get(column) ? blanks + cell : cell + blanks);
        }
        return line.toString().stripTrailing();
    }
}
