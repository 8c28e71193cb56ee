package io.millrace.client;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.transport.TransactionCalls;
import io.millrace.client.transport.Unary;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.v1.EndTransactionResponse;
import io.millrace.v1.InitTransactionsResponse;
import io.millrace.v1.WriteTransactionRequest;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

/** What a producer reports after a failed write, with a scripted coordinator. */
class TransactionSessionTest {
    private static final Fault LOST = Fault.unknown(ErrorCode.DEADLINE_EXCEEDED, "", "");

    private final Deque<Object> responses = new ArrayDeque<>(List.of(InitTransactionsResponse.getDefaultInstance()));
    private final TransactionSession session = new TransactionSession(this::call, "id", Duration.ofSeconds(1));

    @SuppressWarnings({"unchecked", "UnusedVariable"})
    private <Q, R> R call(Unary<Q, R> unary, Q request) {
        Object next = responses.remove();
        if (next instanceof Fault fault) {
            throw fault.asException();
        }
        return (R) next;
    }

    private void write(boolean commits, Object... script) {
        responses.addAll(List.of(script));
        session.write(WriteTransactionRequest.newBuilder().setCommit(commits));
    }

    private static EndTransactionResponse ended(boolean isCommitted) {
        return EndTransactionResponse.newBuilder().setCommitted(isCommitted).build();
    }

    @AfterEach
    void madeAllCalls() {
        assertThat(responses).isEmpty();
    }

    @Test
    void aLostResponseGetsTheActualOutcome() {
        write(true, LOST, ended(true));
        assertThatThrownBy(() -> write(true, LOST, ended(false))).isInstanceOf(TransactionAbortedException.class);
    }

    @Test
    void onlyALostCommitHasAnUnknownOutcome() {
        assertThatThrownBy(() -> write(false, LOST, LOST)).isInstanceOf(TransactionAbortedException.class);
        assertThatThrownBy(() -> write(true, Fault.of(ErrorCode.INVALID_BATCH, "", ""), LOST))
                .isInstanceOf(InvalidRequestException.class);
        assertThatThrownBy(() -> write(true, LOST, LOST)).isInstanceOf(IndeterminateException.class);
        responses.add(ended(true));
        session.reset();
    }

    @Test
    void aSuccessorHidesTheOutcomeOfALostCommit() {
        assertThatThrownBy(() -> write(true, LOST, Fault.of(ErrorCode.PRODUCER_FENCED, "", "")))
                .isInstanceOf(IndeterminateException.class);
        assertThatThrownBy(session::reset).isInstanceOf(FencedException.class);
    }

    @Test
    void aSlowInitIsNotOvertakenByASecondOne() {
        assertThat(TransactionCalls.INIT.isRepeatable()).isFalse();
    }

    @Test
    void anExpiredIdIsCreatedAgain() {
        Fault unknown = Fault.of(ErrorCode.UNKNOWN_TRANSACTION, "", "");
        assertThatThrownBy(() -> write(true, unknown, unknown, InitTransactionsResponse.getDefaultInstance()))
                .isInstanceOf(TransactionAbortedException.class);
    }
}
