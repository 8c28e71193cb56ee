package io.millrace.broker.metadata.replica;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.broker.cluster.LeaderTable;
import io.millrace.broker.metadata.routing.SimulatedNetwork;
import io.millrace.error.FaultException;
import io.millrace.testing.Simulation;
import java.util.Objects;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

class MetadataTermTest {
    private final Simulation simulation = new Simulation(1);
    private final SimulatedNetwork network = new SimulatedNetwork(simulation);
    private final SimulatedMetadata metadata = new SimulatedMetadata(simulation, network);

    @AfterEach
    void close() {
        network.close();
    }

    private MetadataTerm firstTerm() {
        metadata.form(2, 1);
        metadata.start(1, new LeaderTable());
        metadata.start(2, new LeaderTable());
        metadata.elect(1);
        return Objects.requireNonNull(metadata.leader().leadership().currentTerm());
    }

    @Test
    void aDeposedLeaderThatHasNotNoticedChangesNothing() {
        MetadataTerm term = firstTerm();
        long first = term.metadata().takeProducerIds(10);
        metadata.elect(2);

        assertThat(term.isCurrent()).isTrue();
        assertThatThrownBy(() -> term.metadata().takeProducerIds(10)).isInstanceOf(FaultException.class);
        simulation.run(10 * Simulation.SECONDS);
        assertThat(metadata.member(1).metadata().takeProducerIds(10)).isEqualTo(first + 10);
    }

    @Test
    void aPauseEndsWithTheTerm() {
        MetadataTerm term = firstTerm();
        simulation.after(3 * Simulation.SECONDS, term::end);

        term.pause(Simulation.SECONDS);
        assertThat(simulation.nanos()).isEqualTo(Simulation.SECONDS);
        assertThatThrownBy(() -> term.pause(60 * Simulation.SECONDS)).isInstanceOf(FaultException.class);
        assertThat(simulation.nanos()).isEqualTo(3 * Simulation.SECONDS);
    }
}
