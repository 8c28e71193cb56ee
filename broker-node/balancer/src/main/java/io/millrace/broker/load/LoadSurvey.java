package io.millrace.broker.load;

import com.google.common.collect.Maps;
import io.millrace.broker.balance.Balancer;
import io.millrace.broker.balance.Candidate;
import io.millrace.broker.balance.Load;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.replica.LayoutCodec;
import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.CallTarget;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.placement.Capacity;
import io.millrace.broker.placement.Move;
import io.millrace.broker.reassign.Progress;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.ListCandidatesRequest;
import io.millrace.internal.v1.MeasuredLoad;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.internal.v1.ReportLoadRequest;
import io.millrace.internal.v1.ReportLoadResponse;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Queries the {@link LocalLoad} of the brokers. Thread safe; blocks. */
public record LoadSurvey(Router router) implements Candidate.Source {
    private static final Logger LOG = LoggerFactory.getLogger(LoadSurvey.class);
    private static final Duration REPORT_TIMEOUT = Duration.ofSeconds(2);
    private static final Duration LIST_TIMEOUT = Duration.ofSeconds(20);

    /** The reports of the brokers that have responded. */
    public record Reports(Map<Integer, ReportLoadResponse> byBroker) {
        Stream<ReportLoadResponse.Shard> shards() {
            return byBroker.values().stream().flatMap(report -> report.getShardsList().stream());
        }

        public Map<Integer, Load> loads() {
            Map<Integer, Load> loads = new HashMap<>();
            shards().forEach(one -> loads.put(one.getShard(), decode(one.getLoad())));
            return loads;
        }

        /** Returns the disk space that is left on the brokers that respond when these moves are complete. */
        public Capacity capacity(Set<Integer> responding, List<Move> moves) {
            return new Capacity(Maps.toMap(responding, this::disk), Maps.transformValues(loads(), Load::bytes))
                    .after(moves);
        }

        private Capacity.Disk disk(int broker) {
            ReportLoadResponse report = byBroker.get(broker);
            return report == null
                    ? Capacity.Disk.UNKNOWN
                    : new Capacity.Disk(
                            report.getRoomBytes(), report.hasFreeBytes() ? report.getFreeBytes() : Long.MAX_VALUE);
        }

        /** Returns the load of each shard, divided by the mean. */
        public Map<Integer, Double> relativeLoads() {
            Map<Integer, Load> loads = loads();
            Load total = loads.values().stream().reduce(Load.NONE, Load::plus);
            double mean = total.shareOf(total) / loads.size();
            return Maps.transformValues(loads, load -> mean == 0 ? 1 : load.shareOf(total) / mean);
        }

        public Map<Long, Progress> progress() {
            Map<Long, Progress> all = new HashMap<>();
            byBroker.values().stream()
                    .flatMap(report -> report.getReassignmentsList().stream())
                    .forEach(one -> all.put(
                            one.getId(),
                            new Progress(
                                    one.getId(),
                                    one.getStep(),
                                    one.getCopiedBytes(),
                                    one.getRemainingBytes(),
                                    one.getWaitsFor())));
            return all;
        }

        /** Returns the balancer's last decision, without its actions. */
        public Balancer.Decision decision() {
            return byBroker.values().stream()
                    .filter(ReportLoadResponse::hasBalancer)
                    .map(ReportLoadResponse::getBalancer)
                    .map(state -> new Balancer.Decision(List.of(), state.getWaitsList(), state.getWorking()))
                    .findAny()
                    .orElseGet(() -> new Balancer.Decision(
                            List.of(), List.of("The leader of the metadata is not responding."), true));
        }
    }

    public Reports reports(ClusterImage image) {
        return reports(image.brokers().values().stream()
                .filter(broker -> broker.state() != BrokerEntry.State.REMOVED && router.isReachable(broker.id()))
                .map(BrokerEntry::id)
                .toList());
    }

    /** Queries the disks of these brokers. */
    public Capacity capacity(Set<Integer> responding, List<Move> moves) {
        return reports(List.copyOf(responding)).capacity(responding, moves);
    }

    private Reports reports(List<Integer> brokers) {
        return new Reports(ItemResult.succeeded(router.callBrokers(
                brokers,
                PeerServiceGrpc.getReportLoadMethod(),
                ReportLoadRequest.getDefaultInstance(),
                REPORT_TIMEOUT)));
    }

    @Override
    public @Nullable List<Candidate> of(int shard, Load total, double maxShare) {
        ListCandidatesRequest request = ListCandidatesRequest.newBuilder()
                .setShard(shard)
                .setTotal(encode(total))
                .setMaxShare(maxShare)
                .build();
        try {
            return router
                    .call(
                            CallTarget.shard(shard),
                            CallPolicy.ONCE,
                            PeerServiceGrpc.getListCandidatesMethod(),
                            request,
                            router.deadline(LIST_TIMEOUT))
                    .getGroupsList()
                    .stream()
                    .map(group -> new Candidate(
                            group.getPartitionsList().stream()
                                    .map(LayoutCodec::partition)
                                    .toList(),
                            decode(group.getLoad()),
                            group.getStateRows()))
                    .toList();
        } catch (FaultException e) {
            LOG.debug("Failed to query the partitions of shard {}: {}", shard, e.getMessage());
            return null;
        }
    }

    static MeasuredLoad encode(Load load) {
        return MeasuredLoad.newBuilder()
                .setBytesPerSecond(load.bytesPerSecond())
                .setBytes(load.bytes())
                .setPartitions(load.partitions())
                .build();
    }

    static Load decode(MeasuredLoad load) {
        return new Load(load.getBytesPerSecond(), load.getBytes(), load.getPartitions());
    }
}
