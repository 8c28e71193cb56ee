package io.millrace.cli.doctor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.millrace.cli.doctor.Finding.Verdict;
import io.millrace.client.admin.Backups;
import io.millrace.client.admin.Backups.RestorePoint;
import io.millrace.client.admin.Backups.State;
import io.millrace.client.admin.Backups.StoreTest;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class BackupHealthTest {
    private static Finding judge(State state, Duration lag, String error) {
        RestorePoint oldest = new RestorePoint(1, Instant.parse("2026-03-01T09:30:00Z"));
        RestorePoint newest = new RestorePoint(9, Instant.parse("2026-03-02T10:00:00Z"));
        return BackupHealth.judge(new Backups.Status(
                state,
                "/store",
                "id",
                oldest,
                newest,
                lag.toMillis(),
                0,
                error,
                null,
                0,
                List.of(),
                0,
                0,
                60_000,
                1,
                null,
                0,
                null,
                List.of(),
                new Backups.Offload(false, 0, 0, List.of(), 0, List.of())));
    }

    @Test
    void showsWhenARestoreIsPossible() {
        assertThat(judge(State.ACTIVE, Duration.ofMinutes(2), ""))
                .isEqualTo(Finding.ok("backup", "restorable from 2026-03-01T09:30:00Z to 2026-03-02T10:00:00Z"));
    }

    @Test
    void reportsLagFailuresAndAFence() {
        assertThat(judge(State.ACTIVE, Duration.ofMinutes(20), "").verdict()).isEqualTo(Verdict.WARNING);
        assertThat(judge(State.OFF, Duration.ZERO, "no URL").verdict()).isEqualTo(Verdict.WARNING);
        assertThat(judge(State.WAITING, Duration.ZERO, "no bucket"))
                .matches(one -> one.verdict() == Verdict.BAD && one.found().endsWith("no bucket"));
        assertThat(judge(State.FENCED, Duration.ZERO, "fenced").advice()).contains("millrace backup init");
    }

    @Test
    void namesTheBrokerThatCannotUseTheStore() {
        StoreTest versioned = new StoreTest("", List.of("versioning"));
        assertThat(BackupHealth.judge(Map.of(1, versioned, 2, versioned, 3, new StoreTest("denied", List.of()))))
                .extracting(Finding::verdict, Finding::found)
                .containsExactly(tuple(Verdict.BAD, "broker 3: denied"), tuple(Verdict.WARNING, "versioning"));
    }
}
