package io.millrace.cli.output;

import java.io.PrintStream;
import java.time.Duration;
import java.util.Locale;
import java.util.function.LongSupplier;

/**
 * Shows the progress of long work in one line. For one thread. On a terminal the line is overwritten, at most five
 * times a second. Elsewhere nothing is printed unless the user requests it, so that logs stay readable.
 */
public final class Progress {
    private static final long PAUSE_NANOS = 200_000_000;
    private static final long FIRST_ETA_NANOS = 1_000_000_000;

    private static final long LOG_PAUSE_NANOS = 5_000_000_000L;
    private static final int BAR_WIDTH = 20;

    private final PrintStream out;
    private final boolean terminal;
    private final boolean isRequested;
    private final LongSupplier nanos;
    private final String what;
    private final long startNanos;
    private long lastNanos;
    private int shownLength;

    /** @param what the noun of the counted things, in the plural */
    public Progress(PrintStream out, boolean terminal, LongSupplier nanos, String what) {
        this(out, terminal, false, nanos, what);
    }

    /** @param isRequested whether the user has requested the progress. Without a terminal, a line is printed every 5 s */
    public Progress(PrintStream out, boolean terminal, boolean isRequested, LongSupplier nanos, String what) {
        this.isRequested = isRequested;
        this.out = out;
        this.terminal = terminal;
        this.nanos = nanos;
        this.what = what;
        this.startNanos = nanos.getAsLong();
        this.lastNanos = startNanos;
    }

    public Duration elapsed() {
        return Duration.ofNanos(nanos.getAsLong() - startNanos);
    }

    /**
     * Updates the progress. The call is cheap enough for every record while {@code count} has changed little.
     *
     * @param done the completed share, 0 to 1; negative: unknown
     */
    public void update(long count, double done) {
        if (!terminal && !isRequested) {
            return;
        }
        long now = nanos.getAsLong();
        if (now - lastNanos < (terminal ? PAUSE_NANOS : LOG_PAUSE_NANOS)) {
            return;
        }
        lastNanos = now;
        String line = line(count, done, now - startNanos);
        if (terminal) {
            show(bar(done) + line);
        } else {
            out.println(line);
            out.flush();
        }
    }

    /** Clears the line. If the user has requested the progress, prints a last one that stays. */
    public void end(long count, String remark) {
        clear();
        if (isRequested) {
            out.println(line(count, 1, elapsed().toNanos()) + "  " + remark);
            out.flush();
        }
    }

    private static String bar(double done) {
        int full = (int) (Math.min(1, done) * BAR_WIDTH);
        return done < 0 ? "" : "[" + "#".repeat(full) + ".".repeat(BAR_WIDTH - full) + "] ";
    }

    private String line(long count, double done, long tookNanos) {
        StringBuilder line = new StringBuilder();
        if (done >= 0) {
            line.append(String.format(Locale.ROOT, "%3.0f %%  ", Math.min(1, done) * 100));
        }
        line.append(Figures.count(count)).append(' ').append(what);
        line.append("  ").append(Figures.rate(count, Duration.ofNanos(tookNanos)));
        if (done > 0.005 && done < 1 && tookNanos > FIRST_ETA_NANOS) {
            Duration left = Duration.ofNanos((long) (tookNanos * (1 - done) / done));
            line.append("  ").append(Figures.duration(left)).append(" left");
        }
        return line.toString();
    }

    private void show(String line) {
        String over = " ".repeat(Math.max(0, shownLength - line.length()));
        out.print("\r" + line + over);
        out.flush();
        shownLength = line.length();
    }

    /** Clears the line, so that other output can be printed. */
    public void clear() {
        if (shownLength > 0) {
            out.print("\r" + " ".repeat(shownLength) + "\r");
            out.flush();
            shownLength = 0;
        }
    }
}
