package io.millrace.kafka.model;

import static io.millrace.kafka.model.ModelTopic.INPUT;

import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.Position;
import io.millrace.replication.state.ShardCommand;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A group that reads the input. Its home is another shard than that of the input. */
record ModelGroup(String name, UUID id) {
    static final ModelGroup COPIERS = new ModelGroup("g", new UUID(2, 0));

    /** This group has no members, so that several transactions can have pending offsets at once. */
    static final ModelGroup SHARED = new ModelGroup("h", new UUID(2, 1));

    void createIn(ModelCluster cluster) {
        cluster.execute(cluster.home(name), new ShardCommand.CreateGroup(name, id));
    }

    @Nullable
    Position positionIn(Shard shard) {
        return shard.groups().position(INPUT.partition(), id);
    }
}
