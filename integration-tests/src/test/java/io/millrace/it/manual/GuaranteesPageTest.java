package io.millrace.it.manual;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.it.arch.SourceFile;
import io.millrace.testing.Checkout;
import java.io.IOException;
import java.nio.file.Files;
import java.util.List;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Checks that docs/internals/testing.md names tests for each guarantee, and that the build runs them. */
final class GuaranteesPageTest {
    private static final String PAGE = "docs/internals/testing.md";
    private static final Pattern TEST = Pattern.compile("`(\\w+(?:Test|IT))`");

    @Test
    void everyNamedTestExists() throws IOException {
        List<String> classes =
                SourceFile.ofAllTests().stream().map(SourceFile::className).toList();
        assertThat(testsIn(read(PAGE)))
                .filteredOn(test -> !classes.contains(test))
                .isEmpty();
    }

    /** Both {@code ./mvnw verify} and {@code .ci/run} run the default tests, and CI allows none to be skipped. */
    @Test
    void eachGuaranteeHasADefaultTest() throws IOException {
        List<String> defaultTests = SourceFile.ofAllTests().stream()
                .filter(SourceFile::hasDefaultTest)
                .map(SourceFile::className)
                .toList();
        assertThat(sections(PAGE))
                .hasSizeGreaterThan(10)
                .filteredOn(section -> testsIn(section).noneMatch(defaultTests::contains))
                .map(GuaranteesPageTest::title)
                .as("guarantees whose tests all have @FullStage or @Nightly")
                .isEmpty();
    }

    @Test
    void eachGuaranteeHasASection() throws IOException {
        assertThat(sections(PAGE).map(GuaranteesPageTest::title).toList())
                .isEqualTo(sections("docs/reference/guarantees.md")
                        .map(GuaranteesPageTest::title)
                        .toList());
    }

    private static Stream<String> testsIn(String text) {
        return TEST.matcher(text).results().map(test -> test.group(1));
    }

    private static Stream<String> sections(String page) throws IOException {
        return Stream.of(read(page).split("(?m)^## ")).filter(section -> Character.isDigit(section.charAt(0)));
    }

    private static String title(String section) {
        return section.lines().findFirst().orElseThrow();
    }

    private static String read(String page) throws IOException {
        return Files.readString(Checkout.root().resolve(page));
    }
}
