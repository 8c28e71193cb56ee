package io.millrace.broker.start;

import io.millrace.broker.admin.BalanceAdmin;
import io.millrace.broker.admin.BrokerChanges;
import io.millrace.broker.balance.Timing;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.core.Core;
import io.millrace.broker.load.BalanceLoop;
import io.millrace.broker.load.LoadSurvey;
import io.millrace.broker.load.LocalLoad;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.ops.ClusterHealth;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;

/** The step that starts the load reports and the balancer. */
public record BalanceParts(BalanceAdmin admin, BrokerChanges brokerChanges) {
    public static BalanceParts start(Host host, ClusterRole role, CoreParts built, ClusterHealth health) {
        Core core = built.core();
        BrokerConfig.Copies config = host.config().copies();
        Timing timing = new Timing(config.balanceDelay().toMillis());
        LoadSurvey survey = new LoadSurvey(role.leaders(), role::isReachable, host.nanos());
        BalanceLoop loop = new BalanceLoop(
                core.metadata(),
                () -> role.own().leads(ShardEntry.METADATA_SHARD),
                health,
                survey,
                role.shardCount(),
                timing,
                host.metrics());
        LongSupplier roomBytes = () -> {
            long keptFree =
                    host.directory().root().toFile().getTotalSpace() / 100 * (100 - config.balanceDiskPercent());
            return core.appends().space().usable()
                    - Math.max(keptFree, host.config().storage().diskReserveBytes());
        };
        new LocalLoad(core.partitions(), built.reassignments()::progress, roomBytes, timing, host.nanos())
                .register(role.leaders().handlers(), loop);
        long tick = BalanceLoop.TICK.toMillis();
        var unused =
                host.parts().timers("balancer").scheduleWithFixedDelay(loop::tick, tick, tick, TimeUnit.MILLISECONDS);
        return new BalanceParts(
                new BalanceAdmin(core.metadata(), core.partitions(), survey),
                new BrokerChanges(core.metadata(), health, loop::addShards));
    }
}
