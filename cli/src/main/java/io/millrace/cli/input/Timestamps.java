package io.millrace.cli.input;

import io.millrace.text.EpochUnit;
import io.millrace.text.TimeParser;
import io.millrace.text.UnknownUnitException;
import java.time.ZoneId;
import org.jspecify.annotations.Nullable;

/**
 * Parses the times of records, as {@link TimeParser} reads them from data. Not thread safe. It caches the last time,
 * since consecutive events often have the same one.
 */
public final class Timestamps {
    private final TimeParser parser;
    private final @Nullable EpochUnit unit;
    private @Nullable String lastText;
    private long lastMillis;

    /** Accepts only times with an offset. */
    public Timestamps() {
        this(null, null);
    }

    /**
     * @param zone of times without an offset; null: they are refused
     * @param unit of numbers; null: their magnitude determines it
     */
    public Timestamps(@Nullable ZoneId zone, @Nullable EpochUnit unit) {
        this.unit = unit;
        this.parser = new TimeParser(zone);
    }

    /** Returns the time in milliseconds since the epoch. */
    public long parseMillis(String text) throws BadLineException {
        if (text.equals(lastText)) {
            return lastMillis;
        }
        long millis;
        try {
            millis = (unit == null ? parser.parse(text) : parser.parse(text, unit)).toEpochMilli();
        } catch (UnknownUnitException e) {
            throw new BadLineException(e.getMessage() + ", or specify --timestamp-unit if it is a Unix time", e);
        } catch (IllegalArgumentException e) {
            throw new BadLineException(String.valueOf(e.getMessage()), e);
        }
        lastText = text;
        lastMillis = millis;
        return millis;
    }
}
