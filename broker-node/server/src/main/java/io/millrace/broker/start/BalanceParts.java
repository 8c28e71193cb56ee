package io.millrace.broker.start;

import io.millrace.broker.admin.BalanceAdmin;
import io.millrace.broker.admin.BrokerChanges;
import io.millrace.broker.balance.ShardCount;
import io.millrace.broker.balance.Timing;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.controller.ControllerRuntime;
import io.millrace.broker.core.Core;
import io.millrace.broker.load.BalanceActions;
import io.millrace.broker.load.BalanceLoop;
import io.millrace.broker.load.LoadSurvey;
import io.millrace.broker.load.LocalLoad;
import io.millrace.broker.ops.ClusterHealth;
import io.millrace.broker.ops.Metrics;
import io.millrace.broker.periodic.PeriodicTasks;
import io.millrace.broker.placement.Capacity;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** The step that starts the load reports and the balancer. */
public record BalanceParts(BalanceAdmin admin, BrokerChanges brokerChanges) {
    public static BalanceParts start(Host host, ClusterRole role, CoreParts built, ClusterHealth health) {
        Core core = built.core();
        BrokerConfig.Copies config = host.config().copies();
        Timing timing = new Timing(config.balanceDelay().toMillis());
        LoadSurvey survey = new LoadSurvey(role.router());
        ShardCount count = role.shardCount();
        Consumer<List<Metrics.Labelled>> gauges = host.metrics()
                .gauges(
                        "millrace.shard.load",
                        "Load of a shard relative to the mean of all shards, on the leader of the metadata");
        PeriodicTasks tasks = host.newTasks("balancer tasks");
        ControllerRuntime<BalanceLoop> balancer = host.parts()
                .add(
                        "balancer",
                        new ControllerRuntime<>(
                                role.metadataLeadership(),
                                term -> new BalanceLoop(term, health, survey, count, timing, gauges)));
        Supplier<Capacity.Disk> disk = () -> {
            long keptFree =
                    host.directory().root().toFile().getTotalSpace() / 100 * (100 - config.balanceDiskPercent());
            long usable = core.appends().space().usable();
            long reserve = host.config().storage().diskReserveBytes();
            return new Capacity.Disk(usable - Math.max(keptFree, reserve), usable - reserve);
        };
        new LocalLoad(core.partitions(), built.reassignments()::progress, disk, timing, host.nanos())
                .register(role.router().handlers(), balancer);
        tasks.every("balancer", BalanceLoop.TICK, balancer.task(BalanceLoop::tick));
        return new BalanceParts(
                new BalanceAdmin(core.metadata(), core.partitions(), survey),
                new BrokerChanges(
                        core.metadata(),
                        health,
                        survey,
                        metadata -> new BalanceActions(metadata)
                                .addShards(count, health.look().reachable())));
    }
}
