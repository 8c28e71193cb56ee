package io.millrace.cli.command;

import io.millrace.client.OffsetRange;
import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import picocli.CommandLine.ITypeConverter;
import picocli.CommandLine.Option;
import picocli.CommandLine.TypeConversionException;

/** Selects offsets of partitions. Unlike in the API, the end of a range is included. */
public final class RangeOption {
    private static final Pattern FORM = Pattern.compile("([0-9]{1,9})(?::([0-9]{1,18})(-([0-9]{1,18})?)?)?");

    @Option(
            names = "--range",
            paramLabel = "RANGE",
            split = ",",
            converter = Converter.class,
            description =
                    "Only these offsets: PARTITION, PARTITION:OFFSET, PARTITION:FIRST- or PARTITION:FIRST-LAST. May be repeated.")
    private List<OffsetRange> ranges = new ArrayList<>();

    public List<OffsetRange> ranges() {
        return ranges;
    }

    /** Returns the option that selects these ranges. */
    public static String of(List<OffsetRange> ranges) {
        return ranges.stream()
                .map(one ->
                        one.partition() + ":" + one.from() + "-" + (one.to() == OffsetRange.END ? "" : one.to() - 1))
                .collect(Collectors.joining(",", "--range ", ""));
    }

    /** Parses one range. */
    public static final class Converter implements ITypeConverter<OffsetRange> {
        @Override
        public OffsetRange convert(String text) {
            Matcher parts = FORM.matcher(text);
            if (!parts.matches()) {
                throw new TypeConversionException(
                        "'" + text + "' is not a partition with offsets; examples: 3, 3:100, 3:100-199");
            }
            long from = parts.group(2) == null ? 0 : Long.parseLong(parts.group(2));
            String last = parts.group(parts.group(3) == null ? 2 : 4);
            long to = last == null ? OffsetRange.END : Long.parseLong(last) + 1;
            if (to <= from) {
                throw new TypeConversionException("'" + text + "' ends before it starts");
            }
            return new OffsetRange(Integer.parseInt(parts.group(1)), from, to);
        }
    }
}
