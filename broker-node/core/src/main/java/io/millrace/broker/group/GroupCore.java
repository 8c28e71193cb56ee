package io.millrace.broker.group;

import io.millrace.broker.coordinator.CoordinatorThread;
import io.millrace.broker.coordinator.LocalShards;
import io.millrace.broker.fetch.Fetches;
import io.millrace.broker.metadata.routing.Groups;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.ShardCommands;
import io.millrace.broker.share.ShareQueues;
import io.millrace.time.Time;
import java.time.Duration;
import java.util.concurrent.Executor;
import java.util.concurrent.Semaphore;
import java.util.function.LongSupplier;
import java.util.random.RandomGenerator;

/**
 * The parts of the broker that manage and coordinate groups.
 *
 * @param positions claims and commits
 *
 */
public record GroupCore(
        Positions positions,

        GroupCoordinator coordinator,
        GroupInspector look,
        GroupAdmin admin,
        GroupResets resets,
        ClassicGroups classic,
        ShareGroups shares,
        ShareCopies shareCopies,
        GroupSettings settings,
        GroupExpiry expiry,
        PositionCompletion completion) {

    /** The default session timeout of members; also the timeout of owners that are known from another coordinator. */
    public static final Duration SESSION_TIMEOUT = Duration.ofSeconds(10);

    /**
     * @param thread owns the states of all groups, and runs by {@code time}
     * @param blocking runs calls to other shards
     */
    public static GroupCore of(
            Partitions partitions,
            Groups groups,
            Fetches fetches,
            ShardCommands commands,
            ShareQueues queues,
            CoordinatorThread thread,
            LocalShards shards,
            Executor blocking,
            GroupMemory memory,
            Time time,
            LongSupplier nanos,
            RandomGenerator random) {
        LedPositions led = new LedPositions(partitions, nanos);
        GroupPositions positions = new GroupPositions(commands, new PositionCalls(commands.router(), led), blocking);
        HomeGroups home = new HomeGroups(partitions);
        PositionCompletion completion = new PositionCompletion(home, positions, nanos);
        ClassicLink link = new ClassicLink(nanos);
        GroupCoordinator coordinator = new GroupCoordinator(
                partitions,
                commands,
                positions,
                completion,
                link,
                memory,
                thread,
                shards,
                SESSION_TIMEOUT.toNanos(),
                random);
        coordinator.start();

        ShareGroups shares = new ShareGroups(home, link, queues, nanos);
        GroupSettings settings = new GroupSettings(partitions, commands, shares, random);
        settings.register();
        GroupInspector look = new GroupInspector(
                partitions,
                home,
                positions,
                completion,
                coordinator,
                link,
                shares,
                new Semaphore(1, true),
                time,
                nanos);
        GroupAdmin admin = new GroupAdmin(
                partitions, home, look, commands, positions, completion, coordinator, link, shares, nanos);
        GroupExpiry expiry = new GroupExpiry(home, admin, time, nanos);
        commands.groupLimit().reclaimBy(expiry::reclaim);
        ClassicGroups classic = new ClassicGroups(
                partitions,
                home,
                commands,
                positions,
                completion,
                coordinator,
                link,
                shares,
                memory,
                new PositionVersions(),
                random,
                nanos);
        ShareCopies copies = new ShareCopies(classic);
        copies.register();
        return new GroupCore(
                new Positions(partitions, groups, fetches, positions, nanos),
                coordinator,
                look,
                admin,
                new GroupResets(partitions, home, look, positions, completion, coordinator, link),
                classic,
                shares,
                copies,
                settings,
                expiry,
                completion);
    }

    public OffsetDeletion offsetDeletion() {
        return new OffsetDeletion(admin);
    }
}
