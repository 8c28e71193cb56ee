package io.millrace.cli.bench;

import io.millrace.cli.bench.Measured.Latency;
import io.millrace.cli.bench.Measured.Share;
import io.millrace.cli.output.Figures;
import java.text.DecimalFormat;
import java.text.DecimalFormatSymbols;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;

/** Formats the result of a benchmark as text. */
final class BenchReport {
    private static final int WIDEST_BAR = 50;
    private static final DecimalFormatSymbols ROOT = DecimalFormatSymbols.getInstance(Locale.ROOT);

    private BenchReport() {}

    /**
     * @param done what happened to the records, such as "stored"
     * @param took the operation whose latency was measured
     */
    static List<String> lines(BenchTopic topic, Measured measured, String done, String took) {
        Duration time = Duration.ofNanos((long) (measured.seconds() * 1e9));
        List<String> lines = new ArrayList<>();
        lines.add("topic    " + topic.summary());
        lines.add(
                "rate     " + Figures.rate(measured.records(), time) + ", " + Figures.byteRate(measured.bytes(), time));
        lines.add("records  " + Figures.count(measured.records()) + " " + done + " in " + Figures.duration(time));
        Latency latency = measured.latency();
        if (latency != null) {
            lines.add("latency  " + took + ": p50 " + millis(latency.p50()) + ", p90 " + millis(latency.p90())
                    + ", p99 " + millis(latency.p99()) + ", p99.9 " + millis(latency.p999()) + ", max "
                    + millis(latency.max()));
            lines.addAll(plot(latency.spread()));
        }
        lines.add(
                String.format(Locale.ROOT, "client   %.1f s of CPU time in this process", measured.clientCpuSeconds()));
        return lines;
    }

    /** Returns a bar for each share of the records. The longest bar fills the available width. */
    private static List<String> plot(List<Share> spread) {
        long all = spread.stream().mapToLong(Share::records).sum();
        long most = spread.stream().mapToLong(Share::records).max().orElse(0);
        return spread.stream()
                .map(share -> String.format(
                                Locale.ROOT,
                                "%15s %-" + WIDEST_BAR + "s %s",
                                "up to " + bound(share.upToMillis()),
                                "█".repeat((int) Math.ceil((double) share.records() * WIDEST_BAR / most)),
                                share(share.records(), all))
                        .stripTrailing())
                .toList();
    }

    private static String share(long records, long all) {
        double percent = 100.0 * records / all;
        return records == 0 ? "" : percent < 0.1 ? "under 0.1 %" : String.format(Locale.ROOT, "%.1f %%", percent);
    }

    private static String bound(double millis) {
        return millis >= 1000 ? (long) (millis / 1000) + " s" : new DecimalFormat("0.###", ROOT).format(millis) + " ms";
    }

    private static String millis(double millis) {
        return String.format(Locale.ROOT, millis < 10 ? "%.2f ms" : millis < 100 ? "%.1f ms" : "%.0f ms", millis);
    }
}
