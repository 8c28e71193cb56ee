package io.millrace.testing;

import java.lang.annotation.Documented;
import java.lang.annotation.ElementType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.lang.annotation.Target;
import org.junit.jupiter.api.TestTemplate;
import org.junit.jupiter.api.extension.ExtendWith;

/**
 * Runs a test method once for each of a number of seeds, given to its {@code long} parameter.
 *
 * <p>CI runs all seeds, and derives a quarter of them from the commit ({@link CommitSeeds}). The others are the same in
 * every run. Outside CI, only the first tenth runs at the small {@link TestSize}, but at least two. A failure names its seed, and {@code -Dmillrace.seed=42} runs that seed alone.
 *
 * <p>A method that is itself annotated with {@link AlsoNightly} then continues with random seeds: for 40 seconds with
 * the large {@link TestSize}, or for {@code -Dmillrace.minutes}.
 */
@Documented
@Target(ElementType.METHOD)
@Retention(RetentionPolicy.RUNTIME)
@TestTemplate
@ExtendWith(SeedsExtension.class)
public @interface Seeds {
    /** How many seeds to run, at least one. */
    int value();
}
