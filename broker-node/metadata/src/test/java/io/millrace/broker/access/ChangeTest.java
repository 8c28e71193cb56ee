package io.millrace.broker.access;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.access.Audit.Outcome;
import io.millrace.broker.access.Audit.Result;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.junit.jupiter.api.Test;

final class ChangeTest {
    private static final Resource ORDERS = Resource.topic("orders");

    private final List<Result> results = new ArrayList<>();
    private final Caller administrator = caller(Access.LOCAL_ADMINISTRATOR);

    private Caller caller(String user) {
        Access access = new Access(() -> AccessImage.EMPTY, (who, operation, resource, result) -> results.add(result));
        return new Caller(user, "", new Login(new Credential.Checked()), Namespace.DEFAULT, access);
    }

    @Test
    void reportsEachPartAfterTheChange() {
        administrator
                .change(Operation.ALTER, ORDERS)
                .withEach(List.of("a", "b"))
                .run(() -> assertThat(results).isEmpty());
        assertThat(results).containsExactly(new Result(Outcome.ALLOWED, "a", ""), new Result(Outcome.ALLOWED, "b", ""));
    }

    @Test
    void reportsAFailureWithItsError() {
        FaultException missing = Fault.of(ErrorCode.UNKNOWN_TOPIC, "", "").asException();
        assertThatThrownBy(() -> administrator.change(Operation.DELETE, ORDERS).run(() -> {
                    throw missing;
                }))
                .isSameAs(missing);
        assertThat(results).containsExactly(new Result(Outcome.FAILED, "", "UNKNOWN_TOPIC"));
    }

    @Test
    void reportsTheResultOfAFutureWhenItIsKnown() {
        CompletableFuture<String> work = new CompletableFuture<>();
        CompletableFuture<String> reported =
                administrator.change(Operation.DELETE, ORDERS).start(() -> work.thenApply(done -> done));
        assertThat(results).isEmpty();
        work.completeExceptionally(
                Fault.unknown(ErrorCode.UNKNOWN_OUTCOME, "", "").asException());
        assertThat(reported).isCompletedExceptionally();
        assertThat(results).containsExactly(new Result(Outcome.UNKNOWN, "", "UNKNOWN_OUTCOME"));
    }

    @Test
    void reportsRefusalsButNotFilters() {
        Caller eve = caller("eve");
        assertThat(eve.may(Operation.DESCRIBE, ORDERS)).isFalse();
        assertThat(results).isEmpty();
        assertThat(eve.mayOrReport(Operation.DESCRIBE, ORDERS)).isFalse();
        assertThatThrownBy(() -> eve.change(Operation.DELETE, ORDERS)).isInstanceOf(FaultException.class);
        assertThatThrownBy(() -> eve.administer(Operation.DELETE, ORDERS, false))
                .isInstanceOf(FaultException.class);
        assertThat(results).containsExactly(Result.REFUSED, Result.REFUSED, Result.REFUSED);
    }
}
