package io.millrace.broker.ops;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.IThrowableProxy;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.Appender;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import ch.qos.logback.core.spi.AppenderAttachable;
import ch.qos.logback.core.spi.AppenderAttachableImpl;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.nio.file.NoSuchFileException;
import java.util.HashMap;
import java.util.Iterator;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Passes log events on, and shortens those of Ratis. While a broker is offline, Ratis logs that some hundred times a
 * second, with a stack trace each. Per class and level of Ratis, only the first few events of every ten seconds are
 * passed on, without their stack traces, and then the number of events left out.
 *
 * <p>The warnings and errors of other libraries are limited to as many in a minute. For example, gRPC logs every attempt to
 * resolve the name of a broker that has no address. Millrace's own events pass unchanged. Thread safe.
 */
public final class RaftLogDigest extends UnsynchronizedAppenderBase<ILoggingEvent>
        implements AppenderAttachable<ILoggingEvent> {
    private static final String RATIS = "org.apache.ratis.";
    private static final long RATIS_WINDOW_MILLIS = 10_000;
    private static final long OTHER_WINDOW_MILLIS = 60_000;
    private static final int LINES_IN_A_WINDOW = 3;

    private final AppenderAttachableImpl<ILoggingEvent> targets = new AppenderAttachableImpl<>();

    /** Its size is bounded by the number of the libraries' classes. */
    @GuardedBy("this")
    private final Map<String, Window> windows = new HashMap<>();

    /** The events of one class at one level. */
    private static final class Window {
        private long endMillis;
        private int lines;
        private long leftOut;
    }

    @Override
    protected void append(ILoggingEvent event) {
        boolean isOfRatis = event.getLoggerName().startsWith(RATIS);
        if (!isOfRatis && !isLibraryWarning(event)) {
            targets.appendLoopOnAppenders(event);
            return;
        }
        long leftOut = take(event, isOfRatis ? RATIS_WINDOW_MILLIS : OTHER_WINDOW_MILLIS);
        if (leftOut > 0) {
            targets.appendLoopOnAppenders(line(event, leftOut + " similar messages were suppressed"));
        }
        if (leftOut >= 0) {
            targets.appendLoopOnAppenders(isOfRatis ? line(event, withCause(event)) : event);
        }
    }

    private static boolean isLibraryWarning(ILoggingEvent event) {
        String logger = event.getLoggerName();
        return event.getLevel().isGreaterOrEqual(Level.WARN)
                && !logger.startsWith("io.millrace.")
                && !logger.startsWith("millrace.");
    }

    /** Returns how many events were left out before this one; -1: this one is left out too. */
    private synchronized long take(ILoggingEvent event, long windowMillis) {
        Window window = windows.computeIfAbsent(event.getLevel() + " " + event.getLoggerName(), any -> new Window());
        long leftOut = 0;
        if (event.getTimeStamp() >= window.endMillis || event.getTimeStamp() < window.endMillis - windowMillis) {
            leftOut = window.leftOut;
            window.endMillis = event.getTimeStamp() + windowMillis;
            window.lines = 0;
            window.leftOut = 0;
        }
        if (window.lines == LINES_IN_A_WINDOW) {
            window.leftOut++;
            return -1;
        }
        window.lines++;
        return leftOut;
    }

    private static String withCause(ILoggingEvent event) {
        StringBuilder text = new StringBuilder(event.getFormattedMessage());
        IThrowableProxy cause = event.getThrowableProxy();
        while (cause != null) {
            text.append(": ").append(cause.getClassName()).append(": ").append(cause.getMessage());
            cause = cause.getCause();
        }
        return text.toString();
    }

    /**
     * Returns whether the leader has purged a segment that it was about to send. Ratis logs that as an error, and then
     * has the follower copy the shard as usual.
     */
    private static boolean isPurgedSegment(ILoggingEvent event) {
        IThrowableProxy cause = event.getThrowableProxy();
        return cause != null
                && cause.getClassName().equals(NoSuchFileException.class.getName())
                && event.getLoggerName().endsWith(".SegmentedRaftLogInputStream")
                && event.getThreadName().endsWith("LogAppenderDaemon");
    }

    private static ILoggingEvent line(ILoggingEvent from, String text) {
        LoggerContext context = (LoggerContext) org.slf4j.LoggerFactory.getILoggerFactory();
        Logger logger = context.getLogger(from.getLoggerName());
        LoggingEvent line = new LoggingEvent(
                RaftLogDigest.class.getName(),
                logger,
                isPurgedSegment(from) ? Level.WARN : from.getLevel(),
                text,
                null,
                new Object[0]);
        line.setTimeStamp(from.getTimeStamp());
        line.setThreadName(from.getThreadName());
        return line;
    }

    @Override
    public void stop() {
        super.stop();
        targets.detachAndStopAllAppenders();
    }

    @Override
    public void addAppender(Appender<ILoggingEvent> target) {
        targets.addAppender(target);
    }

    @Override
    public Iterator<Appender<ILoggingEvent>> iteratorForAppenders() {
        return targets.iteratorForAppenders();
    }

    @Override
    public @Nullable Appender<ILoggingEvent> getAppender(String name) {
        return targets.getAppender(name);
    }

    @Override
    public boolean isAttached(Appender<ILoggingEvent> target) {
        return targets.isAttached(target);
    }

    @Override
    public void detachAndStopAllAppenders() {
        targets.detachAndStopAllAppenders();
    }

    @Override
    public boolean detachAppender(Appender<ILoggingEvent> target) {
        return targets.detachAppender(target);
    }

    @Override
    public boolean detachAppender(String name) {
        return targets.detachAppender(name);
    }
}
