package io.millrace.broker.metadata.routing;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionException;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class WaitingTest {
    @Test
    void logsADefectOnceAndNoCancellation() {
        Logger logger = (Logger) LoggerFactory.getLogger(Waiting.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try {
            for (int i = 0; i < 3; i++) {
                assertThat(Waiting.faultOf(new CompletionException(new UnsatisfiedLinkError("zstd")), "")
                                .message())
                        .contains("zstd");
                assertThat(Waiting.faultOf(new CancellationException("zstd"), "")
                                .message())
                        .contains("zstd");
            }
        } finally {
            logger.detachAppender(log);
        }

        assertThat(log.list)
                .filteredOn(event -> "zstd".equals(event.getThrowableProxy().getMessage()))
                .extracting(ILoggingEvent::getMessage)
                .singleElement()
                .asString()
                .contains("noexec");
    }
}
