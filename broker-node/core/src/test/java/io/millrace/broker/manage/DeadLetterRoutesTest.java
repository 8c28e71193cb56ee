package io.millrace.broker.manage;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.broker.manage.DeadLetterRoutes.Result;
import io.millrace.broker.metadata.exchange.BindingEntry;
import io.millrace.broker.metadata.image.DeadLetterRoute;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class DeadLetterRoutesTest {
    private static final DeadLetterRoute ROUTE = new DeadLetterRoute("failed", null, false, false);
    private static final BindingEntry OWN = new BindingEntry(BindingEntry.Target.queue("own"), "a", ByteString.EMPTY);
    private static final BindingEntry OTHER =
            new BindingEntry(BindingEntry.Target.queue("other"), "b", ByteString.EMPTY);

    private static Result result(boolean isComplete, Set<String> reached, BindingEntry... bindings) {
        return new Result(ROUTE, Map.of("a", reached), isComplete, Map.of("failed", Set.of(bindings)), "");
    }

    @Test
    void knownKeysAreHarmedOnlyByTheLossOfTheirOwnRoute() {
        Result before = result(true, Set.of("own"), OWN, OTHER);
        assertThat(result(true, Set.of("own"), OWN).isNarrowerThan(before)).isFalse();
        assertThat(result(true, Set.of(), OTHER).isNarrowerThan(before)).isTrue();
    }

    @Test
    void unknownKeysMayNeedAnyBinding() {
        Result both = result(false, Set.of("own"), OWN, OTHER);
        Result one = result(false, Set.of("own"), OWN);
        assertThat(one.isNarrowerThan(both)).isTrue();
        assertThat(both.isNarrowerThan(one)).isFalse();
    }
}
