package io.millrace.broker.ops;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class NewProblemsTest {
    private final NewProblems problems = new NewProblems();

    @Test
    void aProblemIsSelectedOnceWhenTwoChecksInARowFindIt() {
        assertThat(problems.of(List.of("a"))).isEmpty();
        assertThat(problems.of(List.of("a", "b"))).containsExactly("a");
        assertThat(problems.of(List.of("a", "b"))).containsExactly("b");
        assertThat(problems.of(List.of("a", "b"))).isEmpty();
    }

    @Test
    void aProblemThatReturnsIsSelectedAgain() {
        problems.of(List.of("a"));
        assertThat(problems.of(List.of("a"))).containsExactly("a");
        assertThat(problems.of(List.of())).isEmpty();
        assertThat(problems.of(List.of("a"))).isEmpty();
        assertThat(problems.of(List.of("a"))).containsExactly("a");
    }
}
