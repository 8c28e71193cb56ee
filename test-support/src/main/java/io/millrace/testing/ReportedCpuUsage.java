package io.millrace.testing;

import java.util.Objects;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.BeforeAllCallback;
import org.junit.jupiter.api.extension.ExtensionContext;

/**
 * The CPU usage that the brokers in a test JVM see. A broker paces its writes only while the CPUs are busy, so half of
 * the test classes get busy CPUs, and the others idle ones. In CI the commit decides which. Thread safe.
 */
public final class ReportedCpuUsage implements BeforeAllCallback {
    private static final AtomicLong USAGE = new AtomicLong(1);

    /** Returns 0 or 1 for the test class that is running. */
    public static double get() {
        return (double) USAGE.get();
    }

    @Override
    public void beforeAll(ExtensionContext context) {
        if (context.getEnclosingTestClasses().isEmpty()) {
            USAGE.set(of(CommitSeeds.commit(), context.getRequiredTestClass().getName()));
        }
    }

    static long of(@Nullable String commit, String testClass) {
        return CommitSeeds.derive(Objects.requireNonNullElse(commit, ""), testClass) % 2;
    }
}
