package io.millrace.it.mirror;

import java.time.Duration;
import java.util.Locale;
import org.awaitility.Awaitility;
import org.awaitility.core.ConditionFactory;
import org.jspecify.annotations.Nullable;

/**
 * The sizes and the output of the tests that {@code show/mirror.sh} runs. {@code -Dmillrace.mirror=PERCENT} scales the
 * sizes. Times and rates are printed with their targets, and are not asserted.
 */
final class Figures {
    private static final int PERCENT = Integer.getInteger("millrace.mirror", 100);

    private Figures() {}

    static int scaled(int full) {
        return (int) Math.max(1, (long) full * PERCENT / 100);
    }

    static ConditionFactory eventually(String what) {
        return Awaitility.await(what)
                .atMost(Duration.ofSeconds(Math.max(90, scaled(400))))
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .pollInterval(Duration.ofMillis(100));
    }

    static void print(String format, @Nullable Object... values) {
        System.out.println("mirror: " + String.format(Locale.ROOT, format, values));
    }

    static double secondsSince(long startNanos) {
        return (System.nanoTime() - startNanos) / 1e9;
    }
}
