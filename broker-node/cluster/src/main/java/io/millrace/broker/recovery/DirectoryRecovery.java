package io.millrace.broker.recovery;

import io.millrace.broker.cluster.Peer;
import io.millrace.broker.host.DataDirectory;
import io.millrace.broker.host.RecoveryFiles;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.RecoveryChanges;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.replica.MetadataRows;
import io.millrace.broker.metadata.topic.PartitionSteps;
import io.millrace.error.ErrorCode;
import io.millrace.internal.v1.RecoveryInput;
import io.millrace.internal.v1.SurvivorReport;
import io.millrace.protocol.Faults;
import io.millrace.replication.RaftVoter;
import io.millrace.replication.checkpoint.ReplicaPaths;
import io.millrace.replication.ratis.recovery.RaftDirectory;
import io.millrace.replication.state.Partition;
import io.millrace.replication.state.row.PartitionRow;
import io.millrace.storage.AppliedMark;
import io.millrace.storage.PartitionIndex;
import io.millrace.storage.Rows;
import io.millrace.storage.StorageException;
import io.millrace.storage.file.DiskFiles;
import io.millrace.storage.index.IndexMemory;
import io.millrace.time.Time;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.UserPrincipal;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.random.RandomGenerator;
import java.util.stream.Stream;

/**
 * The part of one survivor in a recovery. Creating it changes no file. Used by one thread, which has locked the directory.
 *
 * <p>The first change is a journal with the input of the plan. Each later step can be repeated, so a recovery that was
 * interrupted anywhere is completed by running it again.
 */
public final class DirectoryRecovery {
    private final DataDirectory directory;
    private final Time time;
    private final RecoveryInput input;
    private final RecoveryPlan plan;
    private final State state;
    private final List<String> description;

    /** How far the recovery had come before this object was created. */
    public enum State {
        NEW,
        INTERRUPTED,
        COMPLETE
    }

    private DirectoryRecovery(DataDirectory directory, Time time, RecoveryInput input, State state) {
        this.directory = directory;
        this.time = time;
        this.input = input;
        this.plan = RecoveryPlanner.plan(input);
        this.state = state;
        this.description = PlanText.of(plan);
    }

    /** Returns the report of a directory. After a recovery has changed the directory, it is the one from before. */
    public static SurvivorReport report(DataDirectory directory, Time time) {
        RecoveryInput journal = directory.recovery().unfinished();
        journal = journal == null ? directory.recovery().finished() : journal;
        return journal == null
                ? read(directory, true, time)
                : journal.getReportsList().stream()
                        .filter(one -> one.getBroker() == directory.identity().brokerId())
                        .findAny()
                        .orElseThrow();
    }

    private static SurvivorReport read(DataDirectory directory, boolean checksRecords, Time time) {
        if (directory.formation() == null) {
            throw Survivors.refused(
                    "The data directory does not belong to a member of a cluster, so it has no majority to recover.");
        }
        return SurvivorReports.read(directory, checksRecords, time);
    }

    /**
     * Plans a recovery. If one was interrupted, it returns that one, whatever the request is.
     *
     * @param request has the reports of the other survivors; one of this broker is ignored
     */
    public static DirectoryRecovery plan(DataDirectory directory, RecoveryInput request, Time time) {
        RecoveryInput unfinished = directory.recovery().unfinished();
        if (unfinished != null) {
            return new DirectoryRecovery(directory, time, unfinished, State.INTERRUPTED);
        }
        RecoveryInput finished = directory.recovery().finished();
        if (finished != null && finished.equals(input(request, report(directory, time)))) {
            return new DirectoryRecovery(directory, time, finished, State.COMPLETE);
        }
        return new DirectoryRecovery(
                directory, time, input(request, read(directory, request.getReportsCount() > 0, time)), State.NEW);
    }

    /** Returns the input in the same form on every survivor. */
    private static RecoveryInput input(RecoveryInput request, SurvivorReport own) {
        Stream<SurvivorReport> others = request.getReportsList().stream()
                .filter(one -> one.getBroker() != own.getBroker()
                        || !one.getClusterId().equals(own.getClusterId()));
        return RecoveryInput.newBuilder()
                .addAllLostBrokers(new TreeSet<>(request.getLostBrokersList()))
                .addAllShards(new TreeSet<>(request.getShardsList()))
                .setAllowEmpty(request.getAllowEmpty())
                .setOffsetGap(request.getOffsetGap())
                .addAllPreferredBrokers(request.getPreferredBrokersList())
                .addAllReports(Stream.concat(others, Stream.of(own))
                        .sorted(Comparator.comparingInt(SurvivorReport::getBroker))
                        .toList())
                .build();
    }

    public State state() {
        return state;
    }

    /** Returns whether the plan recovers no shard on any survivor. */
    public boolean isEmpty() {
        return plan.shards().isEmpty();
    }

    /** Returns the plan as lines of text. */
    public List<String> description() {
        return description;
    }

    /**
     * Changes the directory. Faults: DIRECTORY_NOT_WRITABLE, DAMAGED_DIRECTORY.
     *
     * @param progress receives a line after each step, whose result is then durable
     */
    public void run(RandomGenerator random, Consumer<String> progress) {
        int self = directory.identity().brokerId();
        checkOwner();
        directory.recovery().begin(input);
        progress.accept("Wrote the journal.");
        directory.recovery().record(plan.name(), description(), PlanText.notice(plan));
        progress.accept("Kept the plan in " + directory.root().resolve(RecoveryFiles.planFile(plan.name())) + ".");
        int incarnation = random.nextInt(1, Integer.MAX_VALUE);
        List<Integer> renewed = new ArrayList<>();
        for (RecoveryPlan.Part part : plan.shards()) {
            if (part.broker() == self) {
                try {
                    recover(part, voter(incarnation), progress);
                } catch (StorageException e) {
                    throw StorageFaults.of(part.shard(), e);
                } catch (IOException e) {
                    throw StorageFaults.of(part.shard(), StorageException.of("Cannot change the replica", e));
                }
            }
            if (part.broker() == self || part.holders().contains(self)) {
                renewed.add(part.shard());
            }
        }
        directory.renewReplicas(renewed, incarnation);
        progress.accept("Gave the replicas a new peer ID.");
        directory.recovery().addLostDirectories(plan.lostDirectories());
        progress.accept("Recorded the lost brokers.");
        directory.recovery().finish();
    }

    /** The broker could not write the files that another user creates. */
    private void checkOwner() {
        Path probe = directory.root().resolve("recovery.probe");
        try {
            Files.write(probe, new byte[0]);
            UserPrincipal user = Files.getOwner(probe);
            Files.delete(probe);
            UserPrincipal owner = Files.getOwner(directory.root().resolve("identity"));
            if (!owner.equals(user)) {
                throw Faults.failed(
                        ErrorCode.DIRECTORY_NOT_WRITABLE,
                        directory.root().toString(),
                        "The broker's files belong to the user " + owner.getName() + ". Run the command as that user.");
            }
        } catch (IOException e) {
            throw Faults.failed(
                    ErrorCode.DIRECTORY_NOT_WRITABLE,
                    directory.root().toString(),
                    "Cannot write to the data directory: " + e,
                    e);
        }
    }

    /** A broker that the metadata lacks gets the port 0, as a standalone one has, until it has registered. */
    private RaftVoter voter(int incarnation) {
        int self = directory.identity().brokerId();
        BrokerEntry entry = plan.after().brokers().get(self);
        Peer peer = entry == null ? null : entry.peer();
        return peer == null
                ? new RaftVoter(self, incarnation, "localhost", 0)
                : new RaftVoter(self, incarnation, peer.host(), peer.raftPort());
    }

    private void recover(RecoveryPlan.Part part, RaftVoter self, Consumer<String> progress) throws IOException {
        UUID cluster = directory.identity().clusterId();
        ReplicaPaths paths = DataDirectory.replica(directory.root(), part.shard());
        if (part.source() == null) {
            setAside(part, paths.directory());
        }
        try (IndexMemory memory = IndexMemory.small();
                StoppedReplica replica = StoppedReplica.write(directory.root(), cluster, part.shard(), time, memory)) {
            PartitionIndex index = replica.index();
            if (index.applied().raftIndex() < part.raftIndex()) {
                try (PartitionIndex.Transaction rows = index.begin()) {
                    change(part, rows);
                    rows.commit(new AppliedMark(
                            part.term(), part.raftIndex(), index.applied().logEnd()));
                }
            }
            index.flush();
        }
        progress.accept("Shard " + part.shard() + ": applied the log.");
        new RaftDirectory(paths.raft(), cluster, part.shard()).startAlone(part.term(), part.raftIndex(), self);
        progress.accept("Shard " + part.shard() + ": this broker is the only voter.");
    }

    /** Keeps the unreadable files of a shard that starts empty. */
    private void setAside(RecoveryPlan.Part part, Path replica) throws IOException {
        Path aside = replica.resolveSibling(part.shard() + ".before-" + plan.name());
        DiskFiles files = DiskFiles.buffered();
        if (part.holders().contains(part.broker()) && !Files.exists(aside)) {
            files.createDirectories(replica);
            files.rename(replica, aside);
        }
        files.createDirectories(replica);
        files.forceDirectory(Objects.requireNonNull(replica.getParent()));
    }

    private void change(RecoveryPlan.Part part, Rows rows) {
        if (part.shard() == ShardEntry.METADATA_SHARD) {
            // Only the rows that differ are written, so the users and rules stay, although the images lack them.
            MetadataRows.write(rows, plan.before(), RecoveryChanges.recoveredAt(plan.after(), time.millis()));
        } else {
            List<Topic> topics = RecoveryPlan.topicsOf(plan.after(), part.shard());
            part.alignment()
                    .apply(
                            rows,
                            part.term(),
                            part.raftIndex(),
                            part.timeMicros(),
                            PartitionSteps.creation(plan.after(), part.shard(), topics));
            for (Partition partition : PartitionRow.all(rows)) {
                if (part.alignment().owned().containsKey(partition.id())) {
                    plan.gap().apply(rows, withoutLostSplit(rows, partition), part.term(), part.timeMicros());
                }
            }
        }
    }

    /** A partition would refuse all routed records for ever if it kept a split that the recovered metadata lacks. */
    private Partition withoutLostSplit(Rows rows, Partition partition) {
        Topic topic = plan.after().topic(partition.id().topic());
        if (topic == null || partition.write().partitionCount() <= topic.plannedCount()) {
            return partition;
        }
        Partition unsplit = partition.with(partition.write().splitIntoAtMost(topic.plannedCount()));
        PartitionRow.put(rows, unsplit);
        return unsplit;
    }
}
