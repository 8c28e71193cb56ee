package io.millrace.testing;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.LongSupplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.extension.Extension;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.LifecycleMethodExecutionExceptionHandler;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;
import org.junit.jupiter.api.extension.TestExecutionExceptionHandler;
import org.junit.jupiter.api.extension.TestTemplateInvocationContext;
import org.junit.jupiter.api.extension.TestTemplateInvocationContextProvider;
import org.opentest4j.TestAbortedException;

/** Turns a {@link Seeds} method into one invocation for each seed. */
final class SeedsExtension implements TestTemplateInvocationContextProvider {
    private static final String ONE_SEED = "millrace.seed";
    private static final int MIN_SAMPLE = 2;
    private static final Duration NIGHTLY_BUDGET = Duration.ofSeconds(40);

    @Override
    public boolean supportsTestTemplate(ExtensionContext context) {
        return context.getRequiredTestMethod().isAnnotationPresent(Seeds.class);
    }

    @Override
    public Stream<TestTemplateInvocationContext> provideTestTemplateInvocationContexts(ExtensionContext context) {
        Method method = context.getRequiredTestMethod();
        if (Arrays.stream(method.getParameterTypes()).noneMatch(type -> type == long.class)) {
            throw new ExtensionConfigurationException("@Seeds needs a parameter of type long on " + method);
        }
        int count = method.getAnnotation(Seeds.class).value();
        boolean runsAll = CommitSeeds.commit() != null || TestSize.isLarge();
        return seeds(method, runsAll ? count : sample(count), System.getProperty(ONE_SEED))
                .mapToObj(seed -> new SeedInvocation(method, seed));
    }

    /** Returns how many of a method's seeds run outside CI. */
    static int sample(int count) {
        return Math.min(count, Math.max(MIN_SAMPLE, count / 10));
    }

    static LongStream seeds(Method method, int count, @Nullable String oneSeed) {
        if (oneSeed != null) {
            return LongStream.of(parse(oneSeed));
        }
        Duration budget = method.isAnnotationPresent(AlsoNightly.class)
                ? TestSize.duration(Duration.ZERO, NIGHTLY_BUDGET)
                : Duration.ZERO;
        return LongStream.concat(repeatable(method, count, CommitSeeds.commit()), random(budget, System::nanoTime));
    }

    /** Returns the fixed seeds of a method. A commit replaces the last quarter of them, but never the first seed. */
    static LongStream repeatable(Method method, int count, @Nullable String commit) {
        if (count < 1) {
            throw new ExtensionConfigurationException("At least one seed is needed, not " + count + ", for " + method);
        }
        String name = method.getDeclaringClass().getName() + '#' + method.getName();
        SplittableRandom fixed = new SplittableRandom(name.hashCode());
        if (commit == null) {
            return fixed.longs(count);
        }
        int derived = (count + 2) / 4;
        return LongStream.concat(
                fixed.longs(count - derived), new SplittableRandom(CommitSeeds.derive(commit, name)).longs(derived));
    }

    /** Returns new seeds until the time is up. JUnit takes a seed only after it has run the previous one. */
    static LongStream random(Duration budget, LongSupplier nanoTime) {
        long start = nanoTime.getAsLong();
        return new SplittableRandom().longs().takeWhile(seed -> nanoTime.getAsLong() - start < budget.toNanos());
    }

    private static long parse(String seed) {
        try {
            return Long.parseLong(seed.strip());
        } catch (NumberFormatException e) {
            throw new ExtensionConfigurationException("-D" + ONE_SEED + " is not a number: " + seed, e);
        }
    }

    /** The failure as reported: it names the seed and says how to repeat it. */
    static Throwable withSeed(Method method, long seed, Throwable failure) {
        if (failure instanceof TestAbortedException) {
            return failure; // a skipped test, not a failed one
        }
        String test = method.getDeclaringClass().getSimpleName() + '#' + method.getName();
        String repeat = "-Dtest=" + test + " -D" + ONE_SEED + "=" + seed;
        return new AssertionError("Seed " + seed + " failed; repeat it with " + repeat + "\n" + failure, failure);
    }

    private record SeedInvocation(Method method, long seed)
            implements TestTemplateInvocationContext,
                    ParameterResolver,
                    TestExecutionExceptionHandler,
                    LifecycleMethodExecutionExceptionHandler {
        @Override
        public String getDisplayName(int invocationIndex) {
            return "seed " + seed;
        }

        @Override
        public List<Extension> getAdditionalExtensions() {
            return List.of(this);
        }

        @Override
        public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
            return parameter.getParameter().getType() == long.class
                    && parameter.getDeclaringExecutable().equals(method);
        }

        @Override
        public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
            return seed;
        }

        @Override
        public void handleTestExecutionException(ExtensionContext context, Throwable failure) throws Throwable {
            throw withSeed(method, seed, failure);
        }

        @Override
        public void handleBeforeEachMethodExecutionException(ExtensionContext context, Throwable failure)
                throws Throwable {
            throw withSeed(method, seed, failure);
        }

        @Override
        public void handleAfterEachMethodExecutionException(ExtensionContext context, Throwable failure)
                throws Throwable {
            throw withSeed(method, seed, failure);
        }
    }
}
