package io.millrace.broker.reassign.model;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.ThrowableProxyUtil;
import ch.qos.logback.core.AppenderBase;
import io.millrace.testing.Simulation;
import java.util.List;
import java.util.stream.Stream;
import org.slf4j.LoggerFactory;

/** Redirects the brokers' log to the trace of a simulation. An error is a violation, because coordinators only log their defects. */
final class BrokerLog extends AppenderBase<ILoggingEvent> implements AutoCloseable {
    private final Simulation simulation;
    private final List<Logger> loggers = Stream.of("io.millrace", "io.micrometer")
            .map(name -> (Logger) LoggerFactory.getLogger(name))
            .toList();

    private enum Violation {
        DEFECT
    }

    BrokerLog(Simulation simulation) {
        this.simulation = simulation;
        start();
        for (Logger logger : loggers) {
            logger.setAdditive(false);
            logger.addAppender(this);
        }
    }

    @Override
    protected void append(ILoggingEvent event) {
        if (event.getLoggerName().startsWith("io.millrace")) {
            simulation.log(event.getFormattedMessage());
        }
        if (event.getLevel().equals(Level.ERROR)) {
            simulation.check(false, Violation.DEFECT, event, ThrowableProxyUtil.asString(event.getThrowableProxy()));
        }
    }

    @Override
    public void close() {
        for (Logger logger : loggers) {
            logger.detachAppender(this);
            logger.setAdditive(true);
        }
    }
}
