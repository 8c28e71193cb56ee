package io.millrace.broker.controller;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.fail;

import io.millrace.broker.controller.ElectedMetadata.Successor;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImageTest;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.replica.BrokerEntries;
import io.millrace.broker.metadata.replica.MetadataTerm;
import io.millrace.broker.metadata.replica.PlacementUpdate;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.function.Supplier;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

class ControllerRuntimeTest {
    @TempDir
    Path directory;

    private final List<String> events = new ArrayList<>();

    private final class Recorded implements Controller {
        private final MetadataTerm term;

        Recorded(MetadataTerm term) {
            this.term = term;
            events.add("start " + term.number());
        }

        @Override
        public void stop() {
            events.add("stop " + term.number());
        }
    }

    private ControllerRuntime<Recorded> runtime(ElectedMetadata metadata) {
        return new ControllerRuntime<>(metadata.leadership(), Recorded::new);
    }

    private static void assertNotLeader(Supplier<?> call) {
        assertThatExceptionOfType(FaultException.class)
                .isThrownBy(() -> fail("returned " + call.get()))
                .matches(refused -> refused.fault().code() == ErrorCode.NOT_LEADER);
    }

    @Test
    void eachTermHasOneControllerWhichStopsBeforeTheNextStarts() {
        try (ElectedMetadata metadata = new ElectedMetadata(directory, 1, Formats.NEWEST)) {
            ControllerRuntime<Recorded> runtime = runtime(metadata);
            Runnable task = runtime.task(controller -> events.add("work " + controller.term.number()));

            task.run();
            task.run();
            metadata.elect(Successor.SAME_BROKER);
            task.run();
            metadata.elect(Successor.OTHER_BROKER);
            task.run();
            assertNotLeader(runtime::require);
            metadata.elect(Successor.SAME_BROKER);
            MetadataTerm last = runtime.require().term;
            runtime.close();
            task.run();

            assertThat(events)
                    .containsExactly(
                            "start 1", "work 1", "work 1", "stop 1", "start 2", "work 2", "stop 2", "start 4",
                            "stop 4");
            assertNotLeader(() -> last.metadata().takeProducerIds(1));
        }
    }

    @Test
    void aFaultIsAFailureOnlyDuringTheTerm() {
        try (ElectedMetadata metadata = new ElectedMetadata(directory, 1, Formats.NEWEST);
                ControllerRuntime<Recorded> runtime = runtime(metadata)) {
            FaultException fault = Faults.unavailable("shard/1", "The shard has no leader.");

            assertThatExceptionOfType(FaultException.class).isThrownBy(runtime.task(controller -> {
                throw fault;
            })::run);
            runtime.task(controller -> {
                        metadata.elect(Successor.OTHER_BROKER);
                        throw fault;
                    })
                    .run();
        }
    }

    @Test
    void aChangeIsShownWhenItReturnsAndIsRefusedInALaterTerm() {
        try (ElectedMetadata metadata = new ElectedMetadata(directory, 2, Formats.NEWEST);
                ControllerRuntime<Recorded> runtime = runtime(metadata)) {
            BrokerEntries entries = runtime.require().term.metadata().brokers();

            entries.update(image -> PlacementUpdate.of(image).withReplicas(Map.of(1, List.of(2))));
            ClusterImage placed = metadata.image();
            assertThat(requireNonNull(placed.shards().get(1)).replicas()).containsExactly(2);
            assertThat(metadata.awaited()).containsExactly(placed.version());

            metadata.elect(Successor.SAME_BROKER);
            assertNotLeader(() -> entries.commit(PlacementUpdate.of(placed).withReplicas(Map.of(1, List.of(1)))));
            assertThat(metadata.image()).isEqualTo(placed);
        }
    }

    @ParameterizedTest
    @EnumSource
    void changesThatWaitInTheQueueEndWithTheirTerm(Successor successor) {
        try (ElectedMetadata metadata = new ElectedMetadata(directory, 1, Formats.NEWEST)) {
            var topics = List.of(ClusterImageTest.topic(1, "a", 1), ClusterImageTest.topic(2, "b", 1));

            metadata.assertWritesOnlyInItsTerm(
                    successor,
                    Recorded::new,
                    controller -> controller.term.metadata().topics().create(topics),
                    image -> image.topics().size() == 2);
        }
    }

    @Test
    void aSnapshotIsNotTakenInALaterTerm() {
        try (ElectedMetadata metadata = new ElectedMetadata(directory, 1, Formats.NEWEST);
                ControllerRuntime<Recorded> runtime = runtime(metadata)) {
            var snapshot = runtime.require().term.scheduleSnapshot(1, () -> true);

            metadata.electBeforeNextEntry(Successor.SAME_BROKER);

            assertNotLeader(snapshot);
        }
    }
}
