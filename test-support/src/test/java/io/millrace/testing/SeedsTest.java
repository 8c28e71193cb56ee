package io.millrace.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestInfo;
import org.junit.jupiter.api.extension.ExtensionConfigurationException;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.opentest4j.TestAbortedException;

class SeedsTest {
    @Seeds(3)
    void passesTheSeedItNamesBesideOtherParameters(long seed, TestInfo info) {
        assertThat(info.getDisplayName()).isEqualTo("seed " + seed);
    }

    @Test
    void givesTheSameDistinctSeedsInEveryRun() {
        List<Long> seeds = seeds(50, null);
        assertThat(seeds).hasSize(50).doesNotHaveDuplicates().isEqualTo(seeds(50, null));
    }

    @Test
    void derivesAQuarterOfTheSeedsFromTheCommit() {
        List<Long> seeds = seeds(40, "1a2b");
        assertThat(seeds).hasSize(40).isEqualTo(seeds(40, "1a2b"));
        assertThat(seeds.subList(0, 30)).isEqualTo(seeds(30, null));
        assertThat(seeds.subList(30, 40)).doesNotContainAnyElementsOf(seeds(40, "1a2c"));
        assertThat(seeds(2, "1a2b")).isNotEqualTo(seeds(2, null));
        assertThat(seeds(1, "1a2b")).isEqualTo(seeds(1, null));
    }

    @ParameterizedTest
    @CsvSource({"1, 1", "2, 2", "29, 2", "30, 3", "5000, 500"})
    void samplesATenthOfTheSeedsButAtLeastTwo(int count, int sample) {
        assertThat(SeedsExtension.sample(count)).isEqualTo(sample);
    }

    @Test
    void givesNewSeedsUntilTheTimeIsUp() {
        assertThat(seedsOfOneSecondEach(Duration.ofSeconds(5)))
                .hasSize(5)
                .doesNotContainAnyElementsOf(seedsOfOneSecondEach(Duration.ofSeconds(5)));
        assertThat(seedsOfOneSecondEach(Duration.ZERO)).isEmpty();
    }

    @Test
    void runsOneSeedAloneWhenAsked() {
        assertThat(SeedsExtension.seeds(method(), 3, "-42")).containsExactly(-42L);
    }

    @Test
    void refusesSettingsThatRunNothing() {
        assertThatThrownBy(() -> seeds(0, null)).isInstanceOf(ExtensionConfigurationException.class);
        assertThatThrownBy(() -> SeedsExtension.seeds(method(), 3, "x"))
                .isInstanceOf(ExtensionConfigurationException.class)
                .hasMessageContaining("millrace.seed");
    }

    @Test
    void namesTheSeedOfAFailureAndKeepsTheCause() {
        IllegalStateException cause = new IllegalStateException("lost record 7");
        Throwable reported = SeedsExtension.withSeed(method(), 42, cause);
        assertThat(reported)
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("-Dtest=SeedsTest#method -Dmillrace.seed=42")
                .hasMessageContaining("lost record 7")
                .hasCause(cause);
    }

    @Test
    void leavesASkippedTestSkipped() {
        TestAbortedException skipped = new TestAbortedException("not here");
        assertThat(SeedsExtension.withSeed(method(), 42, skipped)).isSameAs(skipped);
    }

    private static List<Long> seeds(int count, @Nullable String commit) {
        return SeedsExtension.repeatable(method(), count, commit).boxed().toList();
    }

    private static List<Long> seedsOfOneSecondEach(Duration budget) {
        List<Long> seeds = new ArrayList<>();
        SeedsExtension.random(budget, () -> Duration.ofSeconds(seeds.size()).toNanos())
                .forEach(seeds::add);
        return seeds;
    }

    private static Method method() {
        try {
            return SeedsTest.class.getDeclaredMethod("method");
        } catch (NoSuchMethodException e) {
            throw new AssertionError(e);
        }
    }
}
