package io.millrace.it.load;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.google.protobuf.ByteString;
import io.millrace.v1.MessageState;
import io.millrace.v1.QueueMessage;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** What a ledger has to find, so that a run that finds nothing says something. */
@Timeout(60)
class JobLedgerTest {
    private static final long NEVER = Long.MAX_VALUE;

    private final JobLedger ledger = new JobLedger(1);

    private static Told told(long number, int attempt, int failures) {
        return new Told(number, attempt, failures, 0, NEVER);
    }

    private boolean work(Told told) {
        return ledger.work("w", told, System.nanoTime() + 1_000_000_000L, 2);
    }

    /** Whether it succeeds says nothing here. */
    private void see(Told told) {
        var _ = work(told);
    }

    /** Now and then the ledger has a worker fail. */
    private void succeed(long number) {
        int attempt = 1;
        while (!work(told(number, attempt, -1))) {
            attempt++;
        }
    }

    private void settled(long number, int attempt, MessageState state) {
        ledger.settled(
                QueueMessage.newBuilder()
                        .setValue(ByteString.copyFrom(Long.toString(number), UTF_8))
                        .setAttempt(attempt)
                        .build(),
                state);
    }

    @Test
    void whatGoesAsItShouldIsNotWrong() {
        succeed(1);
        settled(1, 1, MessageState.MESSAGE_ACKED);
        succeed(2);
        assertThat(work(told(JobLedger.POISON, 1, 0))).isFalse();
        settled(JobLedger.POISON, 1, MessageState.MESSAGE_WAITING);
        assertThat(work(told(JobLedger.POISON, 2, 1))).isFalse();
        assertThat(ledger.wrong()).isEmpty();
    }

    @Test
    void twoAtAKeyAreFound() {
        Thread first = new Thread(() -> {
            var _ = ledger.work("first", told(1, 1, 0), NEVER / 2, NEVER);
        });
        first.start();
        await().until(() -> first.getState() == Thread.State.TIMED_WAITING);
        see(told(2, 1, 0));
        first.interrupt();
        assertThat(ledger.wrong()).singleElement().asString().contains("got 2 while");
    }

    @Test
    void whatWasAcknowledgedAndComesAgainIsFound() {
        settled(1, 1, MessageState.MESSAGE_ACKED);
        see(told(1, 2, -1));
        assertThat(ledger.wrong()).singleElement().asString().contains("which was settled");
    }

    @Test
    void aKeyOutOfItsOrderIsFound() {
        succeed(2);
        see(told(1, 1, 0));
        assertThat(ledger.wrong()).singleElement().asString().contains("got 1 after 2");
    }

    @Test
    void aMessageBeforeOrAfterItsTimeIsFound() {
        long now = System.currentTimeMillis();
        see(new Told(1, 1, 0, now + 60_000, NEVER));
        see(new Told(2, 1, 0, 0, now - 60_000));
        assertThat(ledger.wrong())
                .satisfiesExactly(
                        one -> assertThat(one).contains("ms early"),
                        other -> assertThat(other).contains("ms after its time"));
    }

    @Test
    void aMessageAfterItsTimeIsFineWhereTimeStoodStill() {
        JobLedger patient = new JobLedger(1, () -> 60_000);
        var _ = patient.work("w", new Told(1, 1, 0, 0, System.currentTimeMillis() - 60_000), NEVER / 2, 2);
        assertThat(patient.wrong()).isEmpty();
    }

    @Test
    void failuresThatWereNotCountedAreFound() {
        settled(1, 1, MessageState.MESSAGE_WAITING);
        see(told(1, 2, 0));
        assertThat(ledger.wrong()).singleElement().asString().contains("of its leases failed");
    }
}
