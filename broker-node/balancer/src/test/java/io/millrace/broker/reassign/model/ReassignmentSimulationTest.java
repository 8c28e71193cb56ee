package io.millrace.broker.reassign.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testing.AlsoNightly;
import io.millrace.testing.FullStage;
import io.millrace.testing.Seeds;
import org.junit.jupiter.api.Test;

class ReassignmentSimulationTest {
    private static final int SEEDS = 50;

    @Seeds(12)
    @AlsoNightly
    void shardsBehaveAsOneWhilePartitionsAndSlotsMove(long seed) {
        new SimulatedCluster(seed).run();
    }

    @Seeds(1)
    @FullStage
    void aSeedRepeatsExactly(long seed) {
        assertThat(trace(seed)).isEqualTo(trace(seed));
    }

    private static String trace(long seed) {
        SimulatedCluster cluster = new SimulatedCluster(seed);
        cluster.run();
        return cluster.simulation.trace();
    }

    @Test
    @FullStage
    void manySeedsCommitAndCancelReassignments() {
        int commits = 0;
        int cancellations = 0;
        int overlapping = 0;
        for (int seed = 0; seed < SEEDS; seed++) {
            SimulatedCluster cluster = new SimulatedCluster(seed);
            try {
                cluster.run();
            } catch (AssertionError | RuntimeException e) {
                throw new AssertionError("seed " + seed + ": " + e, e);
            }
            commits += cluster.invariants.commits();
            cancellations += cluster.invariants.cancellations();
            overlapping = Math.max(overlapping, cluster.mostOverlappingImports);
        }
        System.out.println(
                "scale: " + SEEDS + " seeds, " + commits + " reassignments committed, " + cancellations + " cancelled");
        assertThat(commits).isGreaterThan(2 * SEEDS);
        assertThat(cancellations).isGreaterThan(SEEDS);
        assertThat(overlapping).as("imports in flight at one target").isGreaterThan(2);
    }
}
