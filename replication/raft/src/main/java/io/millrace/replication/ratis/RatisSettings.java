package io.millrace.replication.ratis;

import io.millrace.replication.ratis.recovery.RaftLogRecovery;
import java.io.File;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;
import org.apache.ratis.RaftConfigKeys;
import org.apache.ratis.conf.RaftProperties;
import org.apache.ratis.server.RaftServerConfigKeys;
import org.apache.ratis.util.SizeInBytes;
import org.apache.ratis.util.TimeDuration;

/** Every setting of Ratis 3.3.1 that differs from its default, with its reason. No other class sets any. */
final class RatisSettings {
    /** The maximum size of an entry's body. Bodies are headers, without their payload. */
    static final int MAX_BODY_BYTES = 128 << 10;

    /** The maximum size of a segment of the Raft log. */
    static final int SEGMENT_BYTES = 2 << 20;

    private static final SizeInBytes MIB = SizeInBytes.valueOf("1MB");
    private static final TimeDuration NEVER = TimeDuration.valueOf(36_500, TimeUnit.DAYS);

    private RatisSettings() {}

    static RaftProperties properties(RatisConfig config) {
        RaftProperties properties = new RaftProperties();
        RaftConfigKeys.Rpc.setType(properties, new RaftTransport());
        log(properties);
        payload(properties);
        snapshots(properties);
        elections(properties, config.isAlone());
        requests(properties);
        return properties;
    }

    /** Sets the directories of the groups' logs. Each group has a subdirectory in one of these, named by its id. */
    static void storage(RaftProperties properties, List<Path> directories) {
        List<File> files = directories.stream().map(Path::toFile).toList();
        RaftServerConfigKeys.setStorageDir(properties, files);
        // The default is in /tmp. Millrace never removes a group that way.
        RaftServerConfigKeys.setRemovedGroupsDir(properties, new File(files.get(0), "removed"));
    }

    private static void log(RaftProperties properties) {
        // If enabled, Ratis writes a second entry for each entry.
        RaftServerConfigKeys.Log.setLogMetadataEnabled(properties, false);
        // Small segments, for three reasons: only whole closed segments are purged; a start must read only the open
        // one; and the entries of three segments are in memory, where they take more than twice their size on disk.
        RaftServerConfigKeys.Log.setSegmentSizeMax(properties, SizeInBytes.valueOf(SEGMENT_BYTES));
        RaftServerConfigKeys.Log.setPreallocatedSize(properties, MIB);
        // Four segments in the cache per shard, because apply and replication need only the newest.
        RaftServerConfigKeys.Log.setSegmentCacheNumMax(properties, 2);
        RaftServerConfigKeys.Log.setSegmentCacheSizeMax(properties, SizeInBytes.valueOf("32MB"));
        // The buffer must fit an append request. Both are far above the size of the data in flight.
        RaftServerConfigKeys.Log.setWriteBufferSize(properties, SizeInBytes.valueOf("4MB"));
        // Limit of one request.
        RaftServerConfigKeys.Log.Appender.setBufferByteLimit(properties, MIB);
        // A follower answers after it has the payloads of all entries of a request. It must do so before the request
        // times out.
        RaftServerConfigKeys.Log.Appender.setBufferElementLimit(properties, 64);
        // Recovery takes damage for a torn write only within so many of the last entries.
        RaftServerConfigKeys.Log.setForceSyncNum(properties, RaftLogRecovery.MAX_FLUSH_ENTRIES);
        // Either setting would acknowledge entries that are not forced.
        RaftServerConfigKeys.Log.setAsyncFlushEnabled(properties, false);
        RaftServerConfigKeys.Log.setUnsafeFlushEnabled(properties, false);
        // Ratis' queue of append requests costs a follower two thread switches, and AppendQueue replaces it.
        properties.setBoolean(RaftServerConfigKeys.Log.APPEND_ENTRIES_COMPOSE_ENABLED_KEY, false);
        // Millrace handles a torn or damaged log itself, before Ratis reads it.
        RaftServerConfigKeys.Log.setCorruptionPolicy(properties, RaftServerConfigKeys.Log.CorruptionPolicy.EXCEPTION);
        // Millrace decides when to purge: whole segments, up to the index that its storage has made durable.
        RaftServerConfigKeys.Log.setPurgeUptoSnapshotIndex(properties, false);
        RaftServerConfigKeys.Log.setPurgeGap(properties, 1);
        RaftServerConfigKeys.Log.setPurgePreservationLogNum(properties, 0);
    }

    private static void payload(RaftProperties properties) {
        // The log writer waits for the fsync of the payload after its own, instead of before, so that both can run at
        // once. It acknowledges only after both.
        RaftServerConfigKeys.Log.StateMachineData.setSync(properties, false);
        // Ratis' cache keeps entries without their payload.
        RaftServerConfigKeys.Log.StateMachineData.setCachingEnabled(properties, true);
    }

    private static void snapshots(RaftProperties properties) {
        // Ratis only notifies a replica that lags too far. The replica then copies a checkpoint itself.
        RaftServerConfigKeys.Log.Appender.setInstallSnapshotEnabled(properties, false);
        RaftServerConfigKeys.Snapshot.setAutoTriggerEnabled(properties, false);
        RaftServerConfigKeys.Snapshot.setTriggerWhenStopEnabled(properties, false);
        RaftServerConfigKeys.Snapshot.setTriggerWhenRemoveEnabled(properties, false);
    }

    private static void elections(RaftProperties properties, boolean alone) {
        // On a machine with uneven load, a short timeout would cause frequent elections; other means detect a dead
        // leader sooner. Ratis checks the timeout only after it has slept for that time, so it detects a silent leader
        // after up to twice the timeout.
        RaftServerConfigKeys.Rpc.setTimeoutMin(properties, seconds(1));
        RaftServerConfigKeys.Rpc.setTimeoutMax(properties, millis(1_500));
        // With a single voter no other replica can win, so it need not wait.
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMin(properties, millis(alone ? 5 : 300));
        RaftServerConfigKeys.Rpc.setFirstElectionTimeoutMax(properties, millis(alone ? 10 : 1_000));
        RaftServerConfigKeys.LeaderElection.setPreVote(properties, true);
        // A leader that lost its majority starts no election for this time. The default is 10 s. If two of three
        // replicas were down and the first one returned, the replica with the longest log delayed the election that
        // long.
        // Ratis also makes every leader step down after a JVM pause of this length. A single voter cannot have been
        // replaced, and never loses its majority: stepping down would only fail the appends in flight.
        RaftServerConfigKeys.LeaderElection.setLeaderStepDownWaitTime(properties, alone ? NEVER : seconds(1));
        RaftServerConfigKeys.setSleepDeviationThreshold(properties, seconds(1));
        // By default a pause of a minute, for example of a suspended machine, closes the server permanently.
        RaftServerConfigKeys.setCloseThreshold(properties, alone ? NEVER : TimeDuration.valueOf(1, TimeUnit.HOURS));
    }

    private static void requests(RaftProperties properties) {
        // A proposal is never retried under its id, so the cache only uses memory.
        RaftServerConfigKeys.RetryCache.setExpiryTime(properties, seconds(5));
        RaftServerConfigKeys.Read.setOption(properties, RaftServerConfigKeys.Read.Option.LINEARIZABLE);
        RaftServerConfigKeys.Read.setLeaderLeaseEnabled(properties, true);
    }

    private static TimeDuration seconds(long seconds) {
        return TimeDuration.valueOf(seconds, TimeUnit.SECONDS);
    }

    private static TimeDuration millis(long millis) {
        return TimeDuration.valueOf(millis, TimeUnit.MILLISECONDS);
    }
}
