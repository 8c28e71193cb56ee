package io.millrace.tiered.read;

import io.millrace.broker.leader.PeerHandlers;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.topic.TopicConfigs;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.CountOffloadedResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.replication.shard.Shard;
import io.millrace.replication.state.row.TiersRow;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Counts the offloaded bytes of the shards that this broker leads. Thread safe; it reads the index.
 *
 * @param obstacles as {@link Recaller#obstacle}
 */
public record LedOffloads(
        Supplier<List<Shard>> shards,
        Supplier<ClusterImage> image,
        TopicConfigs configs,
        Function<Shard, String> obstacles) {
    public void register(PeerHandlers handlers) {
        handlers.register(
                PeerServiceGrpc.getCountOffloadedMethod(),
                (request, deadline) -> CountOffloadedResponse.newBuilder()
                        .addAllShards(count())
                        .build());
    }

    /** Leaves out a shard that cannot be read. */
    public List<CountOffloadedResponse.Shard> count() {
        return shards.get().stream()
                .filter(shard -> shard.leadership().leading())
                .flatMap(shard -> count(shard).stream())
                .toList();
    }

    private Optional<CountOffloadedResponse.Shard> count(Shard shard) {
        Map<Integer, Long> offloaded;
        try {
            offloaded = shard.blockIndex().read(TiersRow::allOffloadedBytes);
        } catch (FaultException e) {
            return Optional.empty();
        }
        long wanted = shard.table()
                .written(topic -> !offloaded.isEmpty() && isRecalled(topic))
                .mapToLong(partition -> offloaded.getOrDefault(partition.handle(), 0L))
                .sum();
        return Optional.of(CountOffloadedResponse.Shard.newBuilder()
                .setId(shard.id())
                .setTerm(shard.leadership().term())
                .setOffloadedBytes(
                        offloaded.values().stream().mapToLong(Long::longValue).sum())
                .setRecallBytes(wanted)
                .setRecallObstacle(wanted == 0 ? "" : obstacles.apply(shard))
                .build());
    }

    private boolean isRecalled(UUID id) {
        Topic topic = image.get().topic(id);
        return topic != null && !configs.of(topic).offloads();
    }
}
