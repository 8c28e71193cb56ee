package io.millrace.tiered.read;

import com.google.common.collect.Ordering;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.topic.TopicConfigs;
import io.millrace.internal.v1.CountOffloadedRequest;
import io.millrace.internal.v1.CountOffloadedResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.internal.v1.RestoreRow;
import io.millrace.v1.OffloadStatus;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/** Adds up the {@link LedOffloads} of all brokers. It needs no object store. Thread safe; calls block. */
public record ClusterOffloads(Router router, TopicConfigs configs) {
    private static final Duration TIMEOUT = Duration.ofSeconds(2);
    private static final int NAMED_TOPICS = 10;

    /** Returns the {@link #status} with the topics that may still offload records if the cluster has a store. */
    public OffloadStatus statusWithTopics() {
        List<String> names = router.image().topics().all().stream()
                .filter(topic -> configs.of(topic).offloads())
                .map(topic -> topic.qualifiedName().toString())
                .toList();
        return status().toBuilder()
                .setOffloadingTopicCount(names.size())
                .addAllOffloadingTopics(Ordering.<String>natural().leastOf(names, NAMED_TOPICS))
                .build();
    }

    public OffloadStatus status() {
        ClusterImage before = router.image();
        if (before.backups().repositories().isEmpty() && !before.brokers().isEmpty()) {
            return OffloadStatus.newBuilder().setComplete(true).build();
        }
        Map<Integer, CountOffloadedResponse.Shard> counts = query();
        // A partition that has moved meanwhile may be in the count of neither shard.
        boolean isComplete = !counts.isEmpty()
                && counts.keySet().containsAll(before.servingShards())
                && before.backups().restore().getState() != RestoreRow.State.RUNNING
                && before.layout().equals(router.image().layout());
        OffloadStatus.Builder sum = OffloadStatus.newBuilder().setComplete(isComplete);
        for (CountOffloadedResponse.Shard shard : counts.values()) {
            sum.setOffloadedBytes(sum.getOffloadedBytes() + shard.getOffloadedBytes())
                    .setRecallBytes(sum.getRecallBytes() + shard.getRecallBytes());
        }
        return sum.addAllRecallObstacles(counts.values().stream()
                        .map(CountOffloadedResponse.Shard::getRecallObstacle)
                        .filter(reason -> !reason.isEmpty())
                        .distinct()
                        .toList())
                .build();
    }

    /** Returns the counts of the leaders that respond, by shard. */
    private Map<Integer, CountOffloadedResponse.Shard> query() {
        Map<Integer, CountOffloadedResponse.Shard> counts = new TreeMap<>();
        router
                .callBrokers(
                        router.reachableMembers(),
                        PeerServiceGrpc.getCountOffloadedMethod(),
                        CountOffloadedRequest.getDefaultInstance(),
                        TIMEOUT)
                .values()
                .stream()
                .filter(result -> result.fault() == null)
                .flatMap(result -> result.get().getShardsList().stream())
                .forEach(shard -> counts.merge(
                        shard.getId(), shard, (one, other) -> one.getTerm() > other.getTerm() ? one : other));
        return counts;
    }

    /** Returns why this broker, which has no object store, may need one; empty: the cluster has left its store, or never had one. */
    public String needForStore(OffloadStatus status) {
        ClusterImage metadata = router.image();
        if (metadata.backups().repositories().isEmpty()) {
            return "";
        }
        if (status.getOffloadedBytes() > 0) {
            return "This broker has no object-store.url, so it cannot serve offloaded records.";
        }
        if (metadata.brokers().values().stream()
                .anyMatch(broker -> broker.state() != BrokerEntry.State.REMOVED
                        && !router.isLocal(broker.id())
                        && metadata.backups().urls().containsKey(broker.id()))) {
            return "Backups are paused, because other brokers have an object-store.url and this one has none.";
        }
        return status.getComplete()
                ? ""
                : "This broker has no object-store.url, and some shards could not be checked for offloaded records.";
    }
}
