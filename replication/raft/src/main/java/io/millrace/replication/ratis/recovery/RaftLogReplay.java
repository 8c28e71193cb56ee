package io.millrace.replication.ratis.recovery;

import io.millrace.replication.ReplicatedMachine;
import io.millrace.replication.ratis.recovery.RaftLogFile.Name;
import io.millrace.storage.FrameLog;
import io.millrace.storage.FrameLog.Frame;
import io.millrace.storage.StorageException;
import java.io.IOException;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;

/**
 * Applies the log of a closed Raft group to its state machine, without Ratis and without changing that log. It applies all
 * entries, whether or not they are committed, and ends before the first one that is unreadable or lacks its payload. Used
 * once, by one thread.
 */
public final class RaftLogReplay {
    private final RaftDirectory directory;
    private final FrameLog shardLog;
    private final UnappliedFrames frames;
    private final ReplicatedMachine<?> machine;
    private LogEntryProto configuration = LogEntryProto.getDefaultInstance();
    private String damage = "";

    /**
     * @param term the highest one that the replica has seen
     * @param voters the peer IDs in the latest configuration
     * @param previousVoters empty unless the members were being changed
     * @param damage why the log may have had further entries that were acknowledged; empty if it is sound
     */
    public record Replayed(long term, List<String> voters, List<String> previousVoters, String damage) {}

    public RaftLogReplay(RaftDirectory directory, FrameLog shardLog, ReplicatedMachine<?> machine) {
        this.directory = directory;
        this.shardLog = shardLog;
        this.frames = new UnappliedFrames(shardLog);
        this.machine = machine;
    }

    /** @throws StorageException NEWER_FORMAT, IO */
    public Replayed run() {
        try {
            long term = 0;
            try {
                configuration = directory.configuration();
                term = directory.knownTerm();
            } catch (StorageException e) {
                damage = String.valueOf(e.getMessage());
            }
            for (Name name : directory.names()) {
                if (!replay(RaftLogFile.read(name))) {
                    break;
                }
            }
            RaftConfigurationProto members = configuration.getConfigurationEntry();
            return new Replayed(
                    Math.max(term, machine.applied().term()),
                    ids(members.getPeersList()),
                    ids(members.getOldPeersList()),
                    damage);
        } catch (IOException e) {
            throw StorageException.of("Cannot read the Raft log", e);
        }
    }

    private static List<String> ids(List<RaftPeerProto> peers) {
        return peers.stream().map(peer -> peer.getId().toStringUtf8()).toList();
    }

    /** Returns whether the replay continues with the next file. */
    private boolean replay(RaftLogFile file) {
        if (file.first() > machine.applied().raftIndex() + 1) {
            damage = "the Raft log lacks entry " + (machine.applied().raftIndex() + 1);
            return false;
        }
        for (RaftLogFile.Entry each : file.entries()) {
            LogEntryProto entry = each.proto();
            if (entry.getIndex() > machine.applied().raftIndex() && !apply(entry)) {
                return false;
            }
            if (entry.hasConfigurationEntry() && entry.getIndex() >= configuration.getIndex()) {
                configuration = entry;
            }
        }
        // Applied entries were durable, so no crash has torn them.
        boolean lacksApplied = file.damage() == RaftLogFile.Damage.TORN
                && file.lastValid() < machine.applied().raftIndex();
        if (file.damage() == RaftLogFile.Damage.DAMAGED || lacksApplied || file.lastValid() < file.last()) {
            damage = "the Raft log is corrupt after entry " + file.lastValid();
        }
        return true;
    }

    private boolean apply(LogEntryProto entry) {
        if (!entry.hasStateMachineLogEntry()) {
            machine.passed(entry.getTerm(), entry.getIndex());
            return true;
        }
        EntryEnvelope envelope = EntryEnvelope.of(entry);
        try {
            Frame frame = envelope.hasPayload() ? frames.next(entry, envelope) : null;
            if (envelope.hasPayload() && frame == null) {
                if (shardLog.damaged()) {
                    damage = "the payload of entry " + entry.getIndex() + " is missing or corrupt";
                }
                return false;
            }
            var _ = machine.apply(
                    entry.getTerm(),
                    entry.getIndex(),
                    envelope.body(),
                    frame == null ? null : frame.payload(),
                    frame == null ? machine.applied().logEnd() : frame.end());
            return true;
        } catch (RuntimeException e) {
            if (e instanceof StorageException storage && storage.kind() != StorageException.Kind.CORRUPT) {
                throw e;
            }
            damage = "entry " + entry.getIndex() + " cannot be applied: " + e.getMessage();
            return false;
        }
    }
}
