package io.millrace.broker.group;

import static java.util.Objects.requireNonNull;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.error.FaultException;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.ShardCommand.StoredPosition;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** The network can deliver a coordinator's command long after the client has repeated the commit, and has made later ones. */
final class CommitOrderTest {
    private final List<ShardCommand<?>> sent = new ArrayList<>();
    private OneShard broker;
    private ClassicGroups.Opened group;

    @BeforeEach
    void openGroup(@TempDir Path directory) {
        broker = new OneShard(directory);
        group = broker.open("g");
    }

    @AfterEach
    void closeBroker() {
        broker.close();
    }

    private void commit(ClassicGroups coordinator, long offset) {
        coordinator.store(group, 1, List.of(new StoredPosition(OneShard.PARTITION, offset, -1, "")), broker.deadline);
    }

    private long committed() {
        return requireNonNull(broker.shard.groups().position(OneShard.PARTITION, group.id()))
                .offset();
    }

    @ParameterizedTest
    @CsvSource({"653, false", "653, true", "651, false", "651, true"})
    void aDelayedAttemptDoesNotReplaceALaterCommit(long later, boolean hasMoved) {
        ClassicGroups first = broker.coordinator(sent::add);
        commit(first, 651);
        commit(first, 652);
        List<ShardCommand<?>> delayed = List.copyOf(sent);
        commit(hasMoved ? broker.coordinator(sent::add) : first, later);

        assertThat(delayed).hasSize(2).allSatisfy(attempt -> {
            broker.execute(attempt);
            assertThat(committed()).isEqualTo(later);
        });
    }

    @Test
    void aDelayedDeletionDoesNotDeleteALaterCommit() {
        ClassicGroups coordinator = broker.coordinator(sent::add);
        commit(broker.groups.classic(), 5);
        assertThat(drop(coordinator, () -> true)).isTrue();
        assertThat(broker.shard.groups().position(OneShard.PARTITION, group.id()))
                .isNull();
        commit(broker.groups.classic(), 1);

        assertThat(sent).hasSize(2).allSatisfy(attempt -> {
            broker.execute(attempt);
            assertThat(committed()).isEqualTo(1);
        });
    }

    @Test
    void aDeletionKeepsACommitThatItsCheckHasNotSeen() {
        ClassicGroups coordinator = broker.groups.classic();
        commit(coordinator, 5);

        boolean isDeleted = drop(coordinator, () -> {
            boolean hasNoReader = committed() == 5;
            commit(coordinator, 6);
            return hasNoReader;
        });

        assertThat(isDeleted).isFalse();
        assertThat(committed()).isEqualTo(6);
    }

    private boolean drop(ClassicGroups coordinator, BooleanSupplier isStillWanted) {
        return new GroupPositions(
                        coordinator.commands(), coordinator.positions().calls(), Runnable::run)
                .drop(group.id(), "group/g", List.of(OneShard.PARTITION), isStillWanted, broker.deadline);
    }

    @Test
    void onlyTheFirstCommitOfANewCoordinatorIsRepeated() {
        commit(broker.groups.classic(), 1);
        ClassicGroups next = broker.coordinator(sent::add);

        commit(next, 2);
        assertThat(sent).hasSize(2);
        commit(next, 3);
        assertThat(sent).hasSize(3);
        assertThat(committed()).isEqualTo(3);
    }

    @Test
    void aCoordinatorThatHasLostItsShardDoesNotRepeatAnOvertakenCommit() {
        commit(broker.groups.classic(), 653);
        ClassicGroups former = broker.coordinator(command -> {
            sent.add(command);
            broker.shard.close();
        });

        assertThatThrownBy(() -> commit(former, 652))
                .isInstanceOfSatisfying(
                        FaultException.class,
                        e -> assertThat(e.fault().code().isRetryable()).isTrue());
        assertThat(sent).hasSize(1);
    }
}
