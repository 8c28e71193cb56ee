package io.millrace.broker.metadata.image;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.access.Access;
import io.millrace.broker.access.AccessImage;
import io.millrace.broker.access.Audit;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

final class ItemAuditTest {
    private final List<String> lines = new ArrayList<>();

    private void change(Audit.Result... items) {
        Access access = new Access(
                () -> AccessImage.EMPTY,
                (who, operation, resource, result) ->
                        lines.add((result.outcome() + " " + result.detail() + " " + result.error()).trim()));
        Caller caller = new Caller(Access.LOCAL_ADMINISTRATOR, "", Caller.BROKER.login(), Namespace.DEFAULT, access);
        var _ = caller.change(Operation.DELETE, Resource.topic("orders"))
                .with("trim")
                .getItems(() -> true, done -> Audit.Result.joined(Stream.of(items)));
    }

    @Test
    void itemsWithEqualOutcomesShareALine() {
        change(
                Audit.Result.of("0", null),
                Audit.Result.of("1", Fault.of(ErrorCode.UNKNOWN_PARTITION, "", "missing")),
                Audit.Result.of("2", null),
                Audit.Result.of("3", Fault.of(ErrorCode.SHARD_UNAVAILABLE, "", "no leader")));
        assertThat(lines)
                .containsExactly(
                        "ALLOWED trim: 0, 2", "FAILED trim: 1 UNKNOWN_PARTITION", "UNKNOWN trim: 3 SHARD_UNAVAILABLE");
    }

    @Test
    void aChangeWithoutItemsIsNotLoggedAsMade() {
        change();
        assertThat(lines).containsExactly("FAILED trim: nothing was changed");
    }
}
