package io.millrace.it.faults.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.it.faults.workload.FateLedger.Fate;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class FateLedgerTest {
    @ParameterizedTest
    @CsvSource({
        "ACKED, true, false, ''",
        "ACKED, false, false, m has left its queue without an ack",
        "ACKED, true, true, m has a dead letter without a cause",
        "WAITING, true, false, ''",
        "WAITING, false, false, m has left its queue without an ack",
        "DEAD_LETTERED, false, true, ''",
        "DEAD_LETTERED, false, false, m has no dead letter",
        "DROPPED, false, false, ''",
        "DROPPED, false, true, m has a dead letter without a cause"
    })
    void onlyTheExpectedFateIsAccepted(Fate fate, boolean isAcked, boolean hasLetter, String violation) {
        FateLedger ledger = new FateLedger();
        ledger.confirmed("m", fate);
        if (isAcked) {
            ledger.acked("m");
        }
        assertThat(String.join("", ledger.violations(Set.of(hasLetter ? "m" : "unconfirmed"))))
                .isEqualTo(violation);
    }
}
