package io.millrace.broker.metadata.replica;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.layout.Balance;
import io.millrace.broker.metadata.layout.Reassignment;
import io.millrace.broker.metadata.scale.Colocation;
import io.millrace.internal.v1.LayoutCommand;
import io.millrace.internal.v1.MetadataEntry;
import io.millrace.replication.state.PartitionId;
import java.util.List;
import java.util.UUID;

/**
 * Changes shards, reassignments and balancing, by the transitions of {@code io.millrace.broker.metadata.scale}. Each
 * method is one {@link MetadataShard#change}. Thread safe.
 */
public record ScaleEntries(MetadataShard metadata) {
    /** A large colocation group would not fit into a log entry, so its first partition represents it there. */
    public ClusterImage begin(Reassignment.Request request) {
        List<PartitionId> all = request.partitions();
        boolean isLargeGroup = all.size() > Reassignment.MAX_PARTITIONS
                && Colocation.groups(metadata.image(), all).size() == 1;
        Reassignment.Request sent = isLargeGroup ? request.with(all.subList(0, 1)) : request;
        return change(LayoutCommand.newBuilder().setBegin(LayoutCodec.row(sent.open(0))));
    }

    public ClusterImage commit(long id, long sourceTerm) {
        return change(LayoutCommand.newBuilder()
                .setCommit(LayoutCommand.Commit.newBuilder().setId(id).setSourceTerm(sourceTerm)));
    }

    public ClusterImage cancel(long id, String cause) {
        return change(LayoutCommand.newBuilder()
                .setCancel(LayoutCommand.Cancel.newBuilder().setId(id).setCause(cause)));
    }

    /** Returns an image with every change that was committed before the call. It writes a command without effect. */
    public ClusterImage confirmedImage() {
        return cancel(0, "");
    }

    public ClusterImage confirm(long id, int shard) {
        return change(LayoutCommand.newBuilder()
                .setConfirm(LayoutCommand.Confirm.newBuilder().setId(id).setShard(shard)));
    }

    public ClusterImage addShard(int id, List<Integer> replicas) {
        return change(LayoutCommand.newBuilder()
                .setAddShard(LayoutCommand.AddShard.newBuilder().setId(id).addAllReplicas(replicas)));
    }

    public ClusterImage activateShard(int id) {
        return change(LayoutCommand.newBuilder().setActivateShard(id));
    }

    public ClusterImage retireShard(int id) {
        return change(LayoutCommand.newBuilder().setRetireShard(id));
    }

    public ClusterImage removeShard(int id) {
        return change(LayoutCommand.newBuilder().setRemoveShard(id));
    }

    public ClusterImage setBalancing(boolean isOn) {
        return change(LayoutCommand.newBuilder().setSetBalancing(isOn));
    }

    public ClusterImage setBalance(List<UUID> topics, Balance balance) {
        return change(LayoutCommand.newBuilder()
                .setSetBalance(LayoutCommand.SetBalance.newBuilder()
                        .addAllTopicIds(topics.stream().map(IdBytes::of).toList())
                        .setBalance(LayoutCodec.row(balance))));
    }

    public ClusterImage colocate(UUID topic, UUID beside) {
        return change(LayoutCommand.newBuilder()
                .setColocate(LayoutCommand.Colocate.newBuilder()
                        .setTopicId(IdBytes.of(topic))
                        .setBeside(IdBytes.of(beside))));
    }

    private ClusterImage change(LayoutCommand.Builder command) {
        return metadata.change(MetadataEntry.newBuilder().setLayout(command));
    }
}
