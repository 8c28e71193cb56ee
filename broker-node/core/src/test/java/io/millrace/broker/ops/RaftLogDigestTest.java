package io.millrace.broker.ops;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.LoggerContext;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.classic.spi.LoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import java.io.IOException;
import java.nio.file.NoSuchFileException;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

class RaftLogDigestTest {
    private static final String RATIS = "org.apache.ratis.server.RaftServer$Division";

    private final LoggerContext context = (LoggerContext) LoggerFactory.getILoggerFactory();
    private final ListAppender<ILoggingEvent> target = new ListAppender<>();
    private final RaftLogDigest digest = new RaftLogDigest();

    @BeforeEach
    void start() {
        target.start();
        digest.setContext(context);
        digest.addAppender(target);
        digest.start();
    }

    @AfterEach
    void stop() {
        digest.stop();
    }

    private void say(String logger, Level level, long millis, String text, @Nullable Throwable cause) {
        Logger one = context.getLogger(logger);
        LoggingEvent event = new LoggingEvent("test", one, level, text, cause, new Object[0]);
        event.setTimeStamp(millis);
        digest.doAppend(event);
    }

    private List<String> lines() {
        return target.list.stream().map(ILoggingEvent::getFormattedMessage).toList();
    }

    @Test
    void saysTheFirstLinesOfRatisInTenSecondsAndHowManyMoreThereWere() {
        for (int i = 0; i < 500; i++) {
            say(RATIS, Level.ERROR, 1_000 + i, "failed " + i, new IOException("away"));
        }
        say(RATIS, Level.WARN, 1_600, "another level", null);
        say(RATIS, Level.ERROR, 11_500, "later", null);
        assertThat(lines())
                .containsExactly(
                        "failed 0: java.io.IOException: away",
                        "failed 1: java.io.IOException: away",
                        "failed 2: java.io.IOException: away",
                        "another level",
                        "497 similar messages were suppressed",
                        "later");
        assertThat(target.list)
                .allMatch(line -> line.getThrowableProxy() == null)
                .allMatch(line -> line.getLoggerName().equals(RATIS));
        assertThat(target.list.get(0).getTimeStamp()).isEqualTo(1_000);
    }

    @Test
    void aClockThatGoesBackDoesNotSilenceIt() {
        for (int i = 0; i < 10; i++) {
            say(RATIS, Level.WARN, 1_000_000, "late", null);
        }
        say(RATIS, Level.WARN, 5_000, "early", null);
        assertThat(lines()).endsWith("7 similar messages were suppressed", "early");
    }

    @Test
    void aSegmentThatIsPurgedWhileItIsSentIsNoError() {
        Logger reader = context.getLogger("org.apache.ratis.server.raftlog.segmented.SegmentedRaftLogInputStream");
        for (String thread : List.of("b1->b2-FollowerAppender-LogAppenderDaemon", "main")) {
            LoggingEvent event = new LoggingEvent(
                    "test", reader, Level.ERROR, "Failed", new NoSuchFileException("log_1-9"), new Object[0]);
            event.setThreadName(thread);
            digest.doAppend(event);
        }
        assertThat(target.list).map(ILoggingEvent::getLevel).containsExactly(Level.WARN, Level.ERROR);
    }

    @Test
    void allElsePassesAsItIs() {
        for (int i = 0; i < 50; i++) {
            say("io.millrace.broker.Broker", Level.ERROR, 1_000, "ours", new IOException("whole"));
        }
        assertThat(target.list).hasSize(50).allMatch(line -> line.getThrowableProxy() != null);
    }

    @Test
    void limitsTheWarningsOfOtherLibraries() {
        for (int second = 0; second <= 60; second++) {
            say(
                    "io.grpc.internal.ManagedChannelImpl",
                    Level.WARN,
                    second * 1_000L,
                    "Failed to resolve name",
                    new IOException("no address"));
        }
        assertThat(lines()).hasSize(5).contains("57 similar messages were suppressed");
        assertThat(target.list.get(0).getThrowableProxy()).isNotNull();
    }

    @Test
    void neverLimitsTheAuditLog() {
        for (int i = 0; i < 50; i++) {
            say("millrace.audit", Level.WARN, 1_000, "refused", null);
        }
        assertThat(lines()).hasSize(50);
    }
}
