package io.millrace.testkit;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.ScheduledFuture;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.LockSupport;
import java.util.concurrent.locks.ReentrantLock;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** The clock without a broker. */
@Timeout(30)
class TestClockTest {
    private final TestClock clock = new TestClock();
    private final List<String> done = Collections.synchronizedList(new ArrayList<>());
    private final ScheduledExecutorService one = clock.timers(1, Thread::new);
    private final ScheduledExecutorService other = clock.timers(2, Thread::new);

    @AfterEach
    void stop() {
        one.shutdownNow();
        other.shutdownNow();
        clock.stop();
    }

    /** Notes whole minutes, because the clock also runs by itself while a thread stalls. */
    private void note(String what, long beginNanos) {
        done.add(what + " " + TimeUnit.NANOSECONDS.toMinutes(clock.nanos() - beginNanos));
    }

    private static void after(Duration delay, ScheduledExecutorService timers, Runnable task) {
        var _ = timers.schedule(task, delay.toNanos(), TimeUnit.NANOSECONDS);
    }

    @Test
    void doesWhatIsDueInItsOrderAndAtItsMoment() {
        long begin = clock.nanos();
        after(Duration.ofMinutes(20), one, () -> note("late", begin));
        after(Duration.ofHours(2), other, () -> note("never", begin));
        ScheduledFuture<?> cancelled = other.schedule(() -> note("cancelled", begin), 5, TimeUnit.MINUTES);
        after(Duration.ofMinutes(10), other, () -> {
            note("first", begin);
            after(Duration.ofMinutes(7), one, () -> note("next", begin));
        });
        cancelled.cancel(false);
        clock.advance(Duration.ofHours(1));
        assertThat(done).containsExactly("first 10", "next 17", "late 20");
        assertThat(clock.nanos() - begin)
                .isGreaterThanOrEqualTo(Duration.ofHours(1).toNanos());
    }

    @Test
    void leapsOverSignsOfLifeAndStopsForWhatWasSetLongAhead() {
        long begin = clock.nanos();
        AtomicInteger signs = new AtomicInteger();
        var _ = one.scheduleWithFixedDelay(signs::incrementAndGet, 1, 1, TimeUnit.SECONDS);
        after(Duration.ofDays(10), other, () -> note("after ten days", begin));
        after(Duration.ofDays(1), other, () -> note("after a day", begin));
        clock.advance(Duration.ofDays(30));
        assertThat(done).containsExactly("after a day 1440", "after ten days 14400");
        assertThat(signs).hasValueBetween(50, 300);
    }

    @Test
    void afterALeapTheTimersOfClientsFireFirst() {
        ScheduledExecutorService client = new ClientTime(clock).timers(1, Thread::new);
        after(Duration.ofHours(1), one, () -> {
            after(Duration.ofSeconds(20), one, () -> done.add("lease"));
            after(Duration.ofSeconds(30), client, () -> done.add("ping"));
        });
        clock.advance(Duration.ofHours(2));
        client.shutdownNow();
        assertThat(done).containsExactly("ping", "lease");
    }

    /** The task stands for a handler, and the timer for the pings of its worker. */
    @Test
    void waitsForTasksOfPoolsAndRunsTimersMeanwhile() {
        long begin = clock.nanos();
        after(
                Duration.ofHours(1),
                one,
                () -> clock.awaited(task -> new Thread(task).start()).execute(() -> {
                    CompletableFuture<Boolean> ping = new CompletableFuture<>();
                    after(Duration.ofMillis(100), other, () -> ping.complete(true));
                    ping.join();
                    done.add("after " + TimeUnit.NANOSECONDS.toMinutes(clock.nanos() - begin) + " minutes");
                }));
        clock.advance(Duration.ofHours(2));
        assertThat(done).containsExactly("after 60 minutes");
    }

    /** Each takes less than the clock waits for at most, and all of them more. */
    @Test
    void aLongWayIsGoneAsSlowlyAsWhatComesOfItTakes() {
        TestClock slow = new TestClock(TimeUnit.SECONDS.toNanos(4));
        ScheduledExecutorService timers = slow.timers(1, Thread::new);
        List<Long> late = Collections.synchronizedList(new ArrayList<>());
        long begin = slow.nanos();
        for (int i = 1; i <= 16; i++) {
            long due = TimeUnit.HOURS.toNanos(i);
            var _ = timers.schedule(
                    () -> {
                        LockSupport.parkNanos(TimeUnit.MILLISECONDS.toNanos(300));
                        late.add(TimeUnit.NANOSECONDS.toMinutes(slow.nanos() - begin - due));
                    },
                    due,
                    TimeUnit.NANOSECONDS);
        }
        slow.advance(Duration.ofHours(17));
        timers.shutdownNow();
        slow.stop();
        assertThat(late).hasSize(16).containsOnly(0L);
    }

    /** As a worker does that tries again after a pause, and after that works for a while. */
    @Test
    void waitsForThreadsThatWaitedForIt() throws InterruptedException {
        long begin = clock.nanos();
        ReentrantLock lock = new ReentrantLock();
        Condition signal = lock.newCondition();
        Thread worker = new Thread(() -> {
            lock.lock();
            try {
                for (long due = begin; done.size() < 3; ) {
                    due += TimeUnit.MINUTES.toNanos(100);
                    while (clock.nanos() < due) {
                        clock.await(lock, signal, due - clock.nanos());
                    }
                    note("attempt", begin);
                }
            } catch (InterruptedException e) {
                note("interrupted", begin);
            } finally {
                lock.unlock();
            }
        });
        worker.start();
        while (worker.getState() != Thread.State.WAITING || lock.isLocked()) {
            Thread.onSpinWait();
        }
        clock.advance(Duration.ofMinutes(250));
        assertThat(done).containsExactly("attempt 100", "attempt 200");
        clock.advance(Duration.ofMinutes(50));
        worker.join();
        assertThat(done).hasSize(3);
    }

    @Test
    void goesByItselfAndNeverBack() throws Exception {
        long before = clock.nanos();
        ScheduledFuture<Long> soon = one.schedule(clock::nanos, 20, TimeUnit.MILLISECONDS);
        assertThat(soon.get()).isGreaterThanOrEqualTo(before + TimeUnit.MILLISECONDS.toNanos(20));
        assertThatThrownBy(() -> clock.advance(Duration.ofNanos(-1))).isInstanceOf(IllegalArgumentException.class);
    }
}
