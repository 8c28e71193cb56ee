package io.millrace.tiered.backup;

import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.replica.MetadataTerm;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Parallel;
import io.millrace.common.Faults;
import io.millrace.error.Fault;
import io.millrace.internal.v1.AwaitBackupRequest;
import io.millrace.internal.v1.AwaitBackupResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.internal.v1.QueryBackupRequest;
import io.millrace.internal.v1.QueryBackupResponse;
import io.millrace.internal.v1.StartBackupRequest;
import io.millrace.replication.state.PartitionId;
import io.millrace.tiered.repository.Repositories;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.stream.Collectors;

/** The coordinator's calls to the brokers, including its own. Thread safe; calls block. */
record BrokerCalls(BackupServices services, MetadataTerm term) {
    private static final long SHORT_NANOS = TimeUnit.SECONDS.toNanos(2);
    private static final long LONG_NANOS = TimeUnit.SECONDS.toNanos(20);

    /** The leader of a shard, and its report. */
    record Leader(int broker, QueryBackupResponse.Shard shard) {}

    /** Makes a call to each broker, concurrently. */
    static <T> Map<Integer, ItemResult<T>> each(Collection<Integer> brokers, Function<Integer, T> call) {
        List<Integer> ids = List.copyOf(brokers);
        List<ItemResult<T>> results = Parallel.each(ids, call);
        Map<Integer, ItemResult<T>> byBroker = new TreeMap<>();
        for (int i = 0; i < ids.size(); i++) {
            byBroker.put(ids.get(i), results.get(i));
        }
        return byBroker;
    }

    private List<Integer> reachable() {
        return term.image().brokers().values().stream()
                .filter(broker -> broker.state() != BrokerEntry.State.REMOVED)
                .map(BrokerEntry::id)
                .filter(services.isReachable()::test)
                .toList();
    }

    private QueryBackupResponse query(int broker, QueryBackupRequest request, long timeoutNanos) {
        return services.router()
                .callBroker(broker, PeerServiceGrpc.getQueryBackupMethod(), request, services.now() + timeoutNanos);
    }

    /** Returns the leaders that respond, by shard. */
    Map<Integer, Leader> leaders() {
        QueryBackupRequest request =
                QueryBackupRequest.newBuilder().setWithShards(true).build();
        Map<Integer, Leader> leaders = new TreeMap<>();
        each(reachable(), broker -> query(broker, request, SHORT_NANOS)).forEach((broker, result) -> {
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
        each(reachable(), broker -> query(broker, request, LONG_NANOS)).forEach((broker, result) -> {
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
        List<Long> offsets = each(
                        reachable(),
                        broker -> offsetMillis(query(broker, QueryBackupRequest.getDefaultInstance(), SHORT_NANOS)
                                .getWallMillis()))
                .values()
                .stream()
                .filter(result -> result.fault() == null)
                .map(ItemResult::get)
                .sorted()
                .toList();
        long own = offsetMillis(services.wallMillis());
        long median = offsets.isEmpty() ? own : offsets.get(offsets.size() / 2);
        return Math.abs(median - own) > TimeUnit.NANOSECONDS.toMillis(SHORT_NANOS) ? median : own;
    }

    private long offsetMillis(long wallMillis) {
        return wallMillis - TimeUnit.NANOSECONDS.toMillis(services.now());
    }

    /** Returns the log starts above 0 of the partitions whose leaders respond. */
    Map<PartitionId, Long> logStarts() {
        QueryBackupRequest request =
                QueryBackupRequest.newBuilder().setWithLogStarts(true).build();
        return each(reachable(), broker -> query(broker, request, LONG_NANOS)).values().stream()
                .filter(result -> result.fault() == null)
                .flatMap(result -> result.get().getLogStartsList().stream())
                .collect(Collectors.toMap(
                        start -> new PartitionId(IdBytes.id(start.getTopicId()), start.getNumber()),
                        QueryBackupResponse.LogStart::getOffset,
                        Math::max));
    }

    ClockReading clock(int broker) {
        long sent = services.now();
        long clock = query(broker, QueryBackupRequest.getDefaultInstance(), SHORT_NANOS)
                .getClockNanos();
        return new ClockReading(sent, services.now(), clock);
    }

    void start(int broker, StartBackupRequest request) {
        var unused = services.router()
                .callBroker(broker, PeerServiceGrpc.getStartBackupMethod(), request, services.now() + SHORT_NANOS);
    }

    /** Waits for the uploads of a broker. */
    List<AwaitBackupResponse.Shard> await(int broker, long backup, long deadlineNanos) {
        AwaitBackupRequest request =
                AwaitBackupRequest.newBuilder().setNumber(backup).build();
        do {
            term.check();
            AwaitBackupResponse response = services.router()
                    .callBroker(broker, PeerServiceGrpc.getAwaitBackupMethod(), request, services.now() + LONG_NANOS);
            if (response.getDone()) {
                return response.getShardsList();
            }
        } while (services.now() - deadlineNanos < 0);
        throw Faults.unavailable(Repositories.RESOURCE, "Timed out waiting for its uploads.");
    }
}
