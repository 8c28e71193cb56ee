package io.millrace.common;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.concurrent.ThreadFactory;
import org.junit.jupiter.api.Test;

class ThreadsTest {

    @Test
    void numbersDaemonThreadsFromOne() {
        ThreadFactory factory = Threads.numbered("worker");
        Thread first = factory.newThread(() -> {});

        assertThat(first.getName()).isEqualTo("worker-1");
        assertThat(first.isDaemon()).isTrue();
        assertThat(factory.newThread(() -> {}).getName()).isEqualTo("worker-2");
    }

    @Test
    void anInterruptEndsAJoinAndRemainsSet() {
        Thread.currentThread().interrupt();

        Threads.join(Thread.currentThread(), 60_000);

        assertThat(Thread.interrupted()).isTrue();
    }
}
