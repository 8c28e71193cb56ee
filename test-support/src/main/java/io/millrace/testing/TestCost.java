package io.millrace.testing;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import org.jspecify.annotations.Nullable;
import org.junit.platform.engine.TestExecutionResult;
import org.junit.platform.engine.support.descriptor.ClassSource;
import org.junit.platform.launcher.TestExecutionListener;
import org.junit.platform.launcher.TestIdentifier;
import org.junit.platform.launcher.TestPlan;

/**
 * Writes the CPU time and the number of broker starts of each test class to a file, which {@code .ci/summary.py} reads.
 * A class is charged with all that its JVM and the JVM's child processes have used since the previous class ended. It
 * relies on a JVM running one test class at a time.
 */
public final class TestCost implements TestExecutionListener {
    /** The path of the files up to the class name. Without it, as in an IDE, nothing is written. */
    private static final String PREFIX_PARAMETER = "millrace.cost-files";

    // These fields are static because Surefire creates a listener for each class if it uses several JVMs.
    private static final AtomicInteger BROKER_STARTS = new AtomicInteger();
    private static final AtomicLong CHARGED_MILLIS = new AtomicLong();

    private @Nullable String prefix;

    /** Counts the start of a broker, in this JVM or as a process. Thread safe. */
    public static void countBrokerStart() {
        BROKER_STARTS.incrementAndGet();
    }

    @Override
    public void testPlanExecutionStarted(TestPlan plan) {
        prefix = plan.getConfigurationParameters().get(PREFIX_PARAMETER).orElse(null);
    }

    @Override
    public void executionFinished(TestIdentifier test, TestExecutionResult result) {
        if (prefix != null) {
            topLevelClass(test).ifPresent(name -> charge(Path.of(prefix + name + ".tsv"), name));
        }
    }

    private static Optional<String> topLevelClass(TestIdentifier test) {
        return test.getSource()
                .filter(source -> source instanceof ClassSource
                        && test.getUniqueIdObject().getSegments().size() == 2)
                .map(source -> ((ClassSource) source).getClassName());
    }

    private static void charge(Path file, String name) {
        long total = CpuTime.withDescendants().toMillis();
        // The total falls if a process leaves the tree without being reaped by it.
        long millis = Math.max(0, total - CHARGED_MILLIS.getAndSet(total));
        try {
            Files.createDirectories(file.toAbsolutePath().getParent());
            Files.writeString(file, name + "\t" + millis + "\t" + BROKER_STARTS.getAndSet(0) + "\n");
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
