package io.millrace.broker.verify;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.internal.v1.DamagedRun;
import io.millrace.internal.v1.PartitionSum;
import io.millrace.internal.v1.StoredSum;
import io.millrace.replication.state.PartitionId;
import io.millrace.v1.Agreement;
import io.millrace.v1.ReplicaSum;
import io.millrace.v1.ReplicaVerdict;
import io.millrace.v1.ShardVerdict;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class ComparisonTest {
    private static final PartitionId ID = new PartitionId(new UUID(1, 2), 0);
    private static final Comparison COMPARISON = new Comparison(id -> "topic " + id, id -> false);

    private static PartitionSum sum(long logEnd, long checksum, long checksumFrom) {
        return PartitionSum.newBuilder()
                .setLogEnd(logEnd)
                .setRecords(logEnd)
                .setBytes(logEnd * 100)
                .setChecksum(checksum)
                .setChecksumFrom(checksumFrom)
                .build();
    }

    private static ReplicaAnswer shallow(int broker, PartitionSum sum) {
        return new ReplicaAnswer(broker, "", 77, Map.of(ID, sum), Map.of(), List.of(), 0, 0);
    }

    private static ReplicaAnswer deep(int broker, PartitionSum sum, boolean isWhole, long stored, DamagedRun... runs) {
        return new ReplicaAnswer(
                broker,
                "",
                77,
                Map.of(ID, sum),
                Map.of(
                        ID,
                        StoredSum.newBuilder()
                                .setWhole(isWhole)
                                .setChecksum(stored)
                                .build()),
                List.of(runs),
                1000,
                0);
    }

    private static Agreement agreement(boolean deep, ReplicaAnswer... answers) {
        return COMPARISON.of(3, deep, List.of(answers)).getAgreement();
    }

    @Test
    void equalReplicasAreEqual() {
        ShardVerdict verdict = COMPARISON.of(
                3, false, List.of(shallow(1, sum(9, 5, 0)), shallow(2, sum(9, 5, 0)), shallow(3, sum(9, 5, 0))));
        assertThat(verdict.getAgreement()).isEqualTo(Agreement.EQUAL);
        assertThat(verdict.getRecords()).isEqualTo(9);
        assertThat(verdict.getRaftIndex()).isEqualTo(77);
        assertThat(verdict.getReplicasList())
                .extracting(ReplicaVerdict::getBroker)
                .containsExactly(1, 2, 3);
        assertThat(agreement(true, deep(1, sum(9, 5, 0), true, 5), deep(2, sum(9, 5, 0), true, 5)))
                .isEqualTo(Agreement.EQUAL);
    }

    @Test
    void aPartitionThatLeavesDuringTheRunNeedNotBeRead() {
        Comparison leaving = new Comparison(id -> "topic " + id, ID::equals);
        ReplicaAnswer read = deep(1, sum(9, 5, 0), true, 5);
        List<ReplicaAnswer> answers = List.of(read, shallow(2, sum(9, 5, 0)));

        assertThat(COMPARISON.of(3, true, answers).getAgreement()).isEqualTo(Agreement.INCOMPLETE);
        assertThat(leaving.of(3, true, answers).getAgreement()).isEqualTo(Agreement.EQUAL);
        assertThat(leaving.of(3, true, List.of(read, shallow(2, sum(9, 6, 0)))).getAgreement())
                .isEqualTo(Agreement.DIFFERENT);
    }

    @Test
    void whateverDiffersIsNamed() {
        assertThat(agreement(false, shallow(1, sum(9, 5, 0)), shallow(2, sum(10, 5, 0))))
                .isEqualTo(Agreement.DIFFERENT);
        assertThat(agreement(false, shallow(1, sum(9, 5, 0)), shallow(2, sum(9, 6, 0))))
                .isEqualTo(Agreement.DIFFERENT);
        ReplicaAnswer nothing = new ReplicaAnswer(2, "", 77, Map.of(), Map.of(), List.of(), 0, 0);
        ShardVerdict verdict = COMPARISON.of(3, false, List.of(shallow(1, sum(9, 5, 0)), nothing));
        assertThat(verdict.getAgreement()).isEqualTo(Agreement.DIFFERENT);
        assertThat(verdict.getDifferencesList()).singleElement().satisfies(each -> {
            assertThat(each.getTopic()).isEqualTo("topic " + ID.topic());
            assertThat(each.getReplicasList()).extracting(ReplicaSum::getBroker).containsExactly(1, 2);
        });
    }

    @Test
    void whatIsStoredIsHeldAgainstWhatWasAppended() {
        assertThat(agreement(true, deep(1, sum(9, 5, 0), true, 6), deep(2, sum(9, 5, 0), true, 6)))
                .as("both store the same, but not what was appended")
                .isEqualTo(Agreement.DIFFERENT);
        PartitionSum later = sum(9, 5, 4);
        assertThat(agreement(true, deep(1, later, true, 6), deep(2, later, true, 6)))
                .as("a checksum that does not cover all of it")
                .isEqualTo(Agreement.EQUAL);
        assertThat(agreement(true, deep(1, later, true, 6), deep(2, later, true, 7)))
                .isEqualTo(Agreement.DIFFERENT);
    }

    @Test
    void damageIsNoDifference() {
        DamagedRun run = DamagedRun.newBuilder().setFrom(3).setTo(5).build();
        ShardVerdict verdict =
                COMPARISON.of(3, true, List.of(deep(1, sum(9, 5, 0), true, 5), deep(2, sum(9, 5, 0), false, 0, run)));
        assertThat(verdict.getAgreement()).isEqualTo(Agreement.DAMAGED);
        assertThat(verdict.getReplicasList())
                .extracting(ReplicaVerdict::getDamagedExtents)
                .containsExactly(0, 1);
        assertThat(verdict.getDifferencesList()).isEmpty();
    }

    @Test
    void nothingIsProvedWhereAReplicaIsMissing() {
        assertThat(agreement(false)).isEqualTo(Agreement.INCOMPLETE);
        assertThat(agreement(false, shallow(1, sum(9, 5, 0)), ReplicaAnswer.none(2, "silent")))
                .isEqualTo(Agreement.INCOMPLETE);
        assertThat(agreement(true, deep(1, sum(9, 5, 0), true, 5), deep(2, sum(9, 5, 0), false, 0)))
                .as("not read as a whole")
                .isEqualTo(Agreement.INCOMPLETE);
        assertThat(agreement(false, shallow(1, sum(9, 5, 0)), shallow(2, sum(9, 6, 4))))
                .as("checksums that begin at different offsets")
                .isEqualTo(Agreement.INCOMPLETE);
        ReplicaAnswer elsewhere = new ReplicaAnswer(2, "", 76, Map.of(ID, sum(8, 4, 0)), Map.of(), List.of(), 0, 0);
        ShardVerdict verdict = COMPARISON.of(3, false, List.of(shallow(1, sum(9, 5, 0)), elsewhere));
        assertThat(verdict.getAgreement()).isEqualTo(Agreement.INCOMPLETE);
        assertThat(verdict.getReplicasList().get(1).getProblem()).isEqualTo(Comparison.ELSEWHERE);
    }
}
