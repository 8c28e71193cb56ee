package io.millrace.tiered.backup;

import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.replica.MetadataTerm;
import io.millrace.broker.metadata.routing.Destination;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.error.Fault;
import io.millrace.internal.v1.AwaitBackupRequest;
import io.millrace.internal.v1.AwaitBackupResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.internal.v1.QueryBackupRequest;
import io.millrace.internal.v1.QueryBackupResponse;
import io.millrace.internal.v1.StartBackupRequest;
import io.millrace.internal.v1.StartBackupResponse;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.PartitionId;
import io.millrace.tiered.repository.Repositories;
import java.time.Duration;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.function.IntFunction;
import java.util.stream.Collectors;

/** The coordinator's calls to the brokers, including its own. Thread safe; calls block. */
record BrokerCalls(BackupServices services, MetadataTerm term) {
    private static final Duration SHORT_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration LONG_TIMEOUT = Duration.ofSeconds(20);

    /** The leader of a shard, and its report. */
    record Leader(int broker, QueryBackupResponse.Shard shard) {}

    private <T> Map<Integer, ItemResult<T>> atEach(Collection<Integer> brokers, Router.Call<T> call) {
        Router router = services.router();
        return router.await(router.deadline(SHORT_TIMEOUT), scope -> router.atEveryBroker(scope, brokers, call));
    }

    private Map<Integer, ItemResult<QueryBackupResponse>> query(QueryBackupRequest request, Duration timeout) {
        Router router = services.router();
        return router.callBrokers(router.reachableMembers(), PeerServiceGrpc.getQueryBackupMethod(), request, timeout);
    }

    private static CompletableFuture<QueryBackupResponse> queryClocks(Destination broker) {
        return broker.call(PeerServiceGrpc.getQueryBackupMethod(), QueryBackupRequest.getDefaultInstance());
    }

    /** Returns the leaders that respond, by shard. */
    Map<Integer, Leader> leaders() {
        QueryBackupRequest request =
                QueryBackupRequest.newBuilder().setWithShards(true).build();
        Map<Integer, Leader> leaders = new TreeMap<>();
        query(request, SHORT_TIMEOUT).forEach((broker, result) -> {
            if (result.fault() == null) {
                for (QueryBackupResponse.Shard shard : result.get().getShardsList()) {
                    leaders.merge(
                            shard.getId(),
                            new Leader(broker, shard),
                            (one, other) ->
                                    one.shard().getTerm() > other.shard().getTerm() ? one : other);
                }
            }
        });
        leaders.keySet().retainAll(term.image().servingShards());
        return leaders;
    }

    /** Fails unless every reachable broker can read a repository. That finds a directory that is not shared. */
    void probe(UUID repository) {
        QueryBackupRequest request = QueryBackupRequest.newBuilder()
                .setProbedRepository(IdBytes.of(repository))
                .build();
        query(request, LONG_TIMEOUT).forEach((broker, result) -> {
            Fault fault = result.fault();
            if (fault != null) {
                throw Faults.unavailable(
                        Repositories.RESOURCE,
                        "Broker " + broker + " cannot read the new repository: " + fault.message());
            }
        });
    }

    /**
     * Returns the difference between the date and this broker's monotonic clock, in milliseconds. The date is that of its system
     * clock, unless the median of all brokers differs from it by more than a call can take.
     */
    long dateOffsetMillis() {
        var results = atEach(
                services.router().reachableMembers(),
                broker -> queryClocks(broker).thenApply(response -> offsetMillis(response.getWallMillis())));
        List<Long> offsets =
                ItemResult.succeeded(results).values().stream().sorted().toList();
        long own = offsetMillis(services.wallMillis());
        long median = offsets.isEmpty() ? own : offsets.get(offsets.size() / 2);
        return Math.abs(median - own) > SHORT_TIMEOUT.toMillis() ? median : own;
    }

    private long offsetMillis(long wallMillis) {
        return wallMillis - TimeUnit.NANOSECONDS.toMillis(services.now());
    }

    /** Returns the log starts above 0 of the partitions whose leaders respond. */
    Map<PartitionId, Long> logStarts() {
        QueryBackupRequest request =
                QueryBackupRequest.newBuilder().setWithLogStarts(true).build();
        return query(request, LONG_TIMEOUT).values().stream()
                .filter(result -> result.fault() == null)
                .flatMap(result -> result.get().getLogStartsList().stream())
                .collect(Collectors.toMap(
                        start -> new PartitionId(IdBytes.id(start.getTopicId()), start.getNumber()),
                        QueryBackupResponse.LogStart::getOffset,
                        Math::max));
    }

    Map<Integer, ItemResult<ClockReading>> clocks(Collection<Integer> brokers) {
        return atEach(brokers, broker -> {
            long sent = services.now();
            return queryClocks(broker)
                    .thenApply(response -> new ClockReading(sent, services.now(), response.getClockNanos()));
        });
    }

    /** @param requests returns the request for a broker, or throws why that broker cannot start */
    Map<Integer, ItemResult<StartBackupResponse>> start(
            Collection<Integer> brokers, IntFunction<StartBackupRequest> requests) {
        return atEach(brokers, to -> to.call(PeerServiceGrpc.getStartBackupMethod(), requests.apply(to.broker())));
    }

    /** Waits for the uploads of a broker. */
    List<AwaitBackupResponse.Shard> await(int broker, long backup, long deadlineNanos) {
        AwaitBackupRequest request =
                AwaitBackupRequest.newBuilder().setNumber(backup).build();
        do {
            term.check();
            AwaitBackupResponse response = services.router()
                    .callBroker(
                            broker,
                            PeerServiceGrpc.getAwaitBackupMethod(),
                            request,
                            services.now() + LONG_TIMEOUT.toNanos());
            if (response.getDone()) {
                return response.getShardsList();
            }
        } while (services.now() - deadlineNanos < 0);
        throw Faults.unavailable(Repositories.RESOURCE, "Timed out waiting for its uploads.");
    }
}
