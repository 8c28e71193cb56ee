package io.millrace.broker.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.replication.read.PositionReads;
import io.millrace.replication.state.ShardCommand;
import java.nio.file.Path;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A commit that arrives at a shard after the deletion of its group. */
final class LateCommitTest {
    @Test
    void leavesNoPosition(@TempDir Path directory) {
        try (OneShard broker = new OneShard(directory)) {
            ClassicGroups.Opened group = broker.open("readers");
            broker.commit(group);
            assertThat(new PositionReads(broker.shard.groups(), broker.shard.stored()).standings(group.id()))
                    .hasSize(1);

            broker.execute(new ShardCommand.RetireGroup(group.id()));
            broker.execute(new ShardCommand.DropGroup(group.id()));
            broker.commit(group);
            assertThat(new PositionReads(broker.shard.groups(), broker.shard.stored()).standings(group.id()))
                    .isEmpty();
        }
    }
}
