package io.millrace.broker.group;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.access.Caller;
import io.millrace.replication.TestBatches;
import io.millrace.replication.state.Group;
import io.millrace.replication.state.Position;
import io.millrace.replication.state.ShardCommand;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class ClassicGroupsTest {
    @Test
    void aGroupWithoutMembersAndPositionsExpires(@TempDir Path directory) throws Exception {
        try (OneShard broker = new OneShard(directory)) {
            broker.open("unused");
            broker.groups.classic().assigned(Caller.BROKER, broker.open("never-committed"), "t");
            broker.groups.completion().run();
            broker.commit(broker.open("with-position"));
            broker.shard
                    .putMembers(broker.open("with-member").id(), 1, 1, ByteBuffer.allocate(0), broker.deadline)
                    .get();
            broker.execute(new ShardCommand.CreateGroup("native", new UUID(2, 2)));

            broker.nanos.set(TimeUnit.MINUTES.toNanos(9));
            broker.groups.expiry().run();
            assertThat(broker.shard.groups().all()).hasSize(5);

            broker.nanos.set(TimeUnit.MINUTES.toNanos(10));
            for (int slice = 0; slice < 5; slice++) {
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

    @Test
    void aListingHasTheLagOfMoreGroupsThanOneAnswerHolds(@TempDir Path directory) {
        try (OneShard broker = new OneShard(directory)) {
            broker.shard
                    .append(OneShard.PARTITION, TestBatches.plain("a", "b"), broker.deadline)
                    .join();
            String metadata = "m".repeat(Position.MAX_METADATA_BYTES);
            List<ShardCommand<?>> commands = new ArrayList<>();
            for (int i = 0; i < 400; i++) {
                UUID id = new UUID(2, i);
                commands.add(new ShardCommand.CreateGroup(String.valueOf(i), id));
                commands.add(new ShardCommand.StorePositions(
                        id, 1, List.of(new ShardCommand.StoredPosition(OneShard.PARTITION, i % 3, -1, metadata))));
            }
            broker.shard.executeTogether(commands, broker.deadline).forEach(CompletableFuture::join);

            assertThat(new GroupWatch(broker.groups.look()).look(TimeUnit.MINUTES.toNanos(1)))
                    .hasSize(400)
                    .allMatch(lag ->
                            lag.records() == 2 - Integer.parseInt(lag.group().name()) % 3);
        }
    }
}
