package io.millrace.broker.process;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.LoggerContext;
import java.util.concurrent.atomic.AtomicInteger;
import org.junit.jupiter.api.Test;

final class OutOfMemoryExitTest {
    private final AtomicInteger exits = new AtomicInteger();
    private final OutOfMemoryExit watch = new OutOfMemoryExit(error -> exits.incrementAndGet());

    @Test
    void seesWhatEndsAThread() {
        watch.uncaughtException(new Thread("calls-1"), new IllegalStateException("a bug"));
        assertThat(exits).hasValue(0);
        watch.uncaughtException(new Thread("calls-1"), new OutOfMemoryError("Cannot reserve direct buffer memory"));
        assertThat(exits).hasValue(1);
    }

    /** As Netty does, which goes on after it. */
    @Test
    void seesWhatALibraryCatchesAndLogs() {
        LoggerContext context = new LoggerContext();
        context.addTurboFilter(watch);
        var log = context.getLogger("io.netty.channel.nio");
        log.warn("{} is full", "a queue");
        log.warn("A task raised an exception", new IllegalStateException("a bug"));
        assertThat(exits).hasValue(0);
        log.warn("A task raised an exception. Task: {}", "read", new OutOfMemoryError("direct"));
        log.debug("not even shown", new IllegalStateException(new OutOfMemoryError("direct")));
        assertThat(exits).hasValue(2);
    }
}
