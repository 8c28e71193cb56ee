package io.millrace.amqp.model;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.turbo.TurboFilter;
import ch.qos.logback.core.spi.FilterReply;
import com.google.common.base.Throwables;
import io.millrace.testing.Simulation;
import org.jspecify.annotations.Nullable;
import org.slf4j.LoggerFactory;
import org.slf4j.Marker;
import org.slf4j.helpers.FormattingTuple;
import org.slf4j.helpers.MessageFormatter;

/** Moves what the brokers log to the trace. They catch and log unexpected exceptions, which must fail the seed. */
final class LogCapture extends TurboFilter {
    private final Simulation simulation;
    private final Thread thread = Thread.currentThread();

    private LogCapture(Simulation simulation) {
        this.simulation = simulation;
    }

    static void during(Simulation simulation, Runnable task) {
        LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
        LogCapture capture = new LogCapture(simulation);
        context.addTurboFilter(capture);
        try {
            task.run();
        } finally {
            context.getTurboFilterList().remove(capture);
        }
    }

    @Override
    public FilterReply decide(
            Marker marker,
            Logger logger,
            Level level,
            @Nullable String format,
            Object[] arguments,
            @Nullable Throwable thrown) {
        if (!Thread.currentThread().equals(thread) || format == null || !level.isGreaterOrEqual(Level.INFO)) {
            return FilterReply.NEUTRAL;
        }
        FormattingTuple line = MessageFormatter.arrayFormat(format, arguments);
        simulation.log(level, line.getMessage());
        Throwable cause = thrown != null ? thrown : line.getThrowable();
        if (cause != null) {
            simulation.check(false, Invariant.NO_ERROR, Throwables.getStackTraceAsString(cause));
        }
        return FilterReply.DENY;
    }
}
