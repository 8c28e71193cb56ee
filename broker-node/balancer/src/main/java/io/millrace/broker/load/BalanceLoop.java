package io.millrace.broker.load;

import com.google.common.collect.Maps;
import io.millrace.broker.balance.Balancer;
import io.millrace.broker.balance.Observation;
import io.millrace.broker.balance.ShardCount;
import io.millrace.broker.balance.Timing;
import io.millrace.broker.controller.Controller;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.replica.MetadataTerm;
import io.millrace.broker.ops.ClusterHealth;
import io.millrace.broker.ops.Metrics;
import io.millrace.broker.ops.ReplicaState;
import io.millrace.broker.placement.Capacity;
import io.millrace.broker.placement.Move;
import io.millrace.broker.reassign.Progress;
import io.millrace.internal.v1.ReportLoadResponse;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Runs the {@link Balancer} in one term of the metadata's leader, and writes its decisions to the metadata. One thread
 * calls {@link #tick}; the other methods are for any thread.
 */
public final class BalanceLoop implements Controller {
    public static final Duration TICK = Duration.ofMillis(250);

    /** The time between two passes while the balancer is working. */
    private static final long WORKING_MILLIS = 1_000;

    private final MetadataTerm term;
    private final ClusterHealth health;
    private final LoadSurvey survey;
    private final Timing timing;
    private final Consumer<List<Metrics.Labelled>> gauges;
    private final Balancer balancer;
    private volatile @Nullable Pass last;

    private record Pass(Inputs inputs, Balancer.Decision decision, long atMillis) {}

    /** The parts of the metadata whose change causes a pass. */
    private record Inputs(
            Map<Integer, BrokerEntry> brokers,
            Map<Integer, ShardEntry> shards,
            Set<Long> reassignments,
            boolean isBalancing) {
        Inputs(ClusterImage image) {
            this(
                    image.brokers(),
                    image.shards(),
                    image.layout().reassignments().keySet(),
                    image.layout().isBalancing());
        }
    }

    /** @param gauges receives the relative load of each shard */
    public BalanceLoop(
            MetadataTerm term,
            ClusterHealth health,
            LoadSurvey survey,
            ShardCount count,
            Timing timing,
            Consumer<List<Metrics.Labelled>> gauges) {
        this.term = term;
        this.health = health;
        this.survey = survey;
        this.timing = timing;
        this.gauges = gauges;
        this.balancer = new Balancer(count, timing);
    }

    /** Makes a pass if one is due. */
    public void tick() {
        ClusterImage image = term.image();
        Pass before = last;
        long nowMillis = TimeUnit.NANOSECONDS.toMillis(survey.router().clock().getAsLong());
        if (before == null || isDue(before, nowMillis)) {
            pass(image, nowMillis);
        }
    }

    @Override
    public void stop() {
        publish(List.of());
    }

    /** A pass that outlasts the term must not leave its loads in the metrics. */
    private synchronized void publish(List<Metrics.Labelled> loads) {
        gauges.accept(term.isCurrent() ? loads : List.of());
    }

    private boolean isDue(Pass before, long nowMillis) {
        return isOutdated(before)
                || nowMillis - before.atMillis()
                        >= (before.decision().isWorking() ? WORKING_MILLIS : timing.interval());
    }

    private boolean isOutdated(Pass pass) {
        return !pass.inputs().equals(new Inputs(term.image()));
    }

    ReportLoadResponse.BalancerState state() {
        Pass pass = last;
        return ReportLoadResponse.BalancerState.newBuilder()
                .setWorking(pass == null || pass.decision().isWorking() || isOutdated(pass))
                .addAllWaits(pass == null ? List.of() : pass.decision().waits())
                .build();
    }

    private void pass(ClusterImage image, long nowMillis) {
        LoadSurvey.Reports reports = survey.reports(image);
        publish(reports.relativeLoads().entrySet().stream()
                .map(one -> new Metrics.Labelled(Map.of("shard", one.getKey().toString()), one.getValue()))
                .toList());
        ClusterHealth.View view = health.look();
        Capacity capacity = reports.capacity(reports.byBroker().keySet(), view.moves());
        Observation seen = new Observation(
                reports.loads(),
                obstacles(image, reports, view),
                Maps.transformValues(capacity.disks(), Capacity.Disk::roomBytes),
                Maps.transformValues(reports.progress(), Progress::copiedBytes));
        ClusterImage current = term.image();
        if (!current.brokers().equals(image.brokers()) || !current.shards().equals(image.shards())) {
            return; // a decision could undo what an operator has just changed
        }
        Balancer.Decision decision = balancer.pass(image, seen, survey, nowMillis);
        last = new Pass(new Inputs(image), decision, nowMillis);
        new BalanceActions(term.metadata()).execute(image, decision.actions());
    }

    private static Map<Integer, String> obstacles(
            ClusterImage image, LoadSurvey.Reports reports, ClusterHealth.View view) {
        Set<Integer> measured = reports.shards()
                .filter(ReportLoadResponse.Shard::getMeasured)
                .map(ReportLoadResponse.Shard::getShard)
                .collect(Collectors.toSet());
        Set<Integer> moving = view.moves().stream().map(Move::shard).collect(Collectors.toSet());
        Map<Integer, String> obstacles = new HashMap<>();
        for (int shard : image.servingShards()) {
            if (moving.contains(shard)) {
                obstacles.put(shard, "The replicas of shard " + shard + " are changing.");
            }
            for (int broker : Objects.requireNonNull(image.shards().get(shard)).replicas()) {
                ReplicaState replica = view.replica(shard, broker);
                if (replica == null
                        || !replica.quarantined().isEmpty()
                        || !reports.byBroker().containsKey(broker)) {
                    obstacles.putIfAbsent(
                            shard, "The replica of shard " + shard + " on broker " + broker + " is offline.");
                }
            }
            if (!measured.contains(shard)) {
                obstacles.putIfAbsent(shard, "No leader of shard " + shard + " has measured its load yet.");
            }
        }
        return obstacles;
    }
}
