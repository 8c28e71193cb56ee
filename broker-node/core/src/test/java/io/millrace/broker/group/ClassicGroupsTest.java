package io.millrace.broker.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.replication.state.Group;
import io.millrace.replication.state.ShardCommand;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ClassicGroupsTest {
    @Test
    void aGroupWithoutMembersAndPositionsExpires(@TempDir Path directory) throws Exception {
        try (OneShard broker = new OneShard(directory)) {
            broker.open("unused");
            broker.commit(broker.open("with-position"));
            broker.shard
                    .putMembers(broker.open("with-member").id(), 1, 1, ByteBuffer.allocate(0), broker.deadline)
                    .get();
            broker.execute(new ShardCommand.CreateGroup("native", new UUID(2, 2)));

            broker.nanos.set(TimeUnit.MINUTES.toNanos(9));
            broker.groups.expiry().run();
            assertThat(broker.shard.groups().all()).hasSize(4);

            broker.nanos.set(TimeUnit.MINUTES.toNanos(10));
            for (int slice = 0; slice < 4; slice++) {
                broker.groups.expiry().run(); // each call checks at least one group
            }
            assertThat(broker.shard.groups().all())
                    .map(Group::name)
                    .containsExactlyInAnyOrder("with-position", "with-member", "native");
        }
    }

    @Test
    void kafkaClientsReturnAfterNativeMembersWithTheirLastGeneration(@TempDir Path directory) throws Exception {
        try (OneShard broker = new OneShard(directory)) {
            UUID id = broker.open("shared").id();
            broker.shard
                    .putMembers(id, 9, 0, ByteBuffer.allocate(0), broker.deadline)
                    .get();
            broker.execute(new ShardCommand.SetOwners(id, List.of(), List.of()));

            assertThat(broker.open("shared").members().generation()).isEqualTo(9);
        }
    }
}
