package io.millrace.cli.command;

import io.millrace.client.StartAt;
import java.time.Duration;
import java.util.Objects;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** Options that name the place to which a group or a work queue returns. */
public final class RewindOptions {
    @Option(
            names = "--to",
            paramLabel = "POSITION",
            description = "Target position: start, end, offset:N or time:T (as for 'consume --from').")
    private @Nullable String to;

    @Mixin
    private ZoneOption zone = new ZoneOption();

    @Option(
            names = "--back",
            paramLabel = "TIME",
            converter = Quantities.Span.class,
            description = "Go back by this duration from now, such as 90s, 15m, 1h30m or 3d.")
    private @Nullable Duration back;

    @Option(names = "--dry-run", description = "Show the result without changing anything.")
    private boolean dryRun;

    private @Nullable StartAt place;

    /** Returns what is wrong with the options; null if they are valid. */
    public @Nullable String problem() {
        String typedPlace = to;
        if ((typedPlace == null) == (back == null)) {
            return "specify either --to POSITION or --back TIME";
        }
        try {
            place = typedPlace == null ? null : zone.place(typedPlace);
            return null;
        } catch (IllegalArgumentException e) {
            return "--to: " + e.getMessage();
        }
    }

    public boolean isDryRun() {
        return dryRun;
    }

    /** Applies one function to the place, or the other one to the time. Called after {@link #problem}. */
    public <T> T apply(Function<StartAt, T> toPlace, Function<Duration, T> byTime) {
        StartAt checked = place;
        return checked != null ? toPlace.apply(checked) : byTime.apply(Objects.requireNonNull(back, "checked"));
    }
}
