package io.millrace.it;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

/** Checks that tags alone decide whether a test runs, so that every test runs in some tier. */
final class TiersTest {
    private static final List<SourceFile> SOURCES = SourceFile.ofAllTests();

    @Test
    void noTestIsDisabledOrConditional() {
        assertThat(SOURCES)
                .filteredOn(source -> source.contains("^import .*\\.(Disabled|Assumptions|api\\.condition)\\b"))
                .as("tests that can be skipped; use a tag or Prerequisites.require")
                .isEmpty();
    }

    @Test
    void testsReadOnlyTheDocumentedProperties() {
        assertThat(SOURCES)
                .filteredOn(source -> source.contains(
                        "(System\\.getProperty|Boolean\\.getBoolean|Integer\\.getInteger|Long\\.getLong)\\(\\s*\""
                                + "(?!(java|sun|surefire)\\.|millrace\\.lab(\\.(packages|docker|kubeconfig|load))?\"|"
                                + "millrace\\.(seed|size|minutes|rewrite)\")"))
                .as("tests that read another system property")
                .isEmpty();
    }

    /** Surefire runs the classes named *Test. Failsafe runs those named *IT, but only in one module. */
    @Test
    void mavenFindsEveryTestClass() {
        assertThat(SOURCES)
                .filteredOn(source -> source.hasTests() && !source.contains("^(public )?abstract class"))
                .hasSizeGreaterThan(500)
                .filteredOn(source -> !source.className().endsWith("Test"))
                .filteredOn(source ->
                        !(source.className().endsWith("IT") && source.path().startsWith("integration-tests")))
                .as("classes with tests that Maven does not run")
                .isEmpty();
    }
}
