package io.millrace.replication.ratis.recovery;

import io.millrace.common.Directories;
import io.millrace.replication.RaftVoter;
import io.millrace.replication.ratis.recovery.RaftLogFile.Entry;
import io.millrace.replication.ratis.recovery.RaftLogFile.Name;
import io.millrace.storage.StorageException;
import io.millrace.storage.StorageException.Kind;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The file in which Ratis keeps the last configuration entry that it has applied. It has no checksum, so after damage
 * the replica would not start, or start with other members than it had. So it is checked, and restored from the log,
 * before Ratis reads it. Used by one thread, while the group is closed.
 *
 * @param current the directory of the segment files
 */
public record ConfigurationFile(Path current) {
    static final String NAME = "raft-meta.conf";

    /** The members with which a group was started. Ratis keeps them until it applies a configuration. */
    static final String FIRST_MEMBERS = "raft-meta.bootstrap";

    private static final Logger log = LoggerFactory.getLogger(ConfigurationFile.class);

    /**
     * Deletes {@link #FIRST_MEMBERS} if Ratis would refuse to start with it. Otherwise the file stays, because a group
     * that restarts before its first election has no other record of its members.
     *
     * @param areReplaced whether the group is started with members, which may differ from the stored ones
     */
    public void checkFirstMembers(boolean areReplaced) throws IOException {
        Path file = current.resolve(FIRST_MEMBERS);
        if (Files.exists(file) && (areReplaced || !hasValidMembers(Files.readAllBytes(file)))) {
            Files.delete(file);
        }
    }

    /**
     * Restores the file if it is damaged.
     *
     * @param isStandalone whether the members are known without the file
     * @throws StorageException CORRUPT if the file is damaged, and the log has no configuration
     */
    public void repair(long appliedIndex, boolean isStandalone) throws IOException {
        Path file = current.resolve(NAME);
        if (!Files.exists(file) || isIntact(Files.readAllBytes(file), appliedIndex)) {
            return;
        }
        List<LogEntryProto> logged = loggedConfigurations();
        if (logged.isEmpty() && !isStandalone) {
            throw new StorageException(Kind.CORRUPT, file + " is corrupt, and the Raft log has no copy of it");
        }
        List<LogEntryProto> applied = logged.stream()
                .filter(entry -> entry.getIndex() <= appliedIndex)
                .toList();
        if (applied.isEmpty()) {
            Files.delete(file); // Ratis writes it again when it applies the next configuration.
        } else {
            RaftDirectory.replace(current, NAME, applied.get(applied.size() - 1).toByteArray());
        }
        Directories.force(current);
        log.warn("{} was corrupt; continuing with the members in the Raft log", file);
    }

    private boolean isIntact(byte[] bytes, long appliedIndex) throws IOException {
        LogEntryProto entry;
        try {
            entry = LogEntryProto.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            return false;
        }
        // Only an applied entry is certain to be the same in this log as in that of the leader.
        return hasValidMembers(entry.getConfigurationEntry())
                && (entry.getIndex() > appliedIndex || agreesWithLog(entry));
    }

    private static boolean hasValidMembers(byte[] configuration) {
        try {
            return hasValidMembers(RaftConfigurationProto.parseFrom(configuration));
        } catch (InvalidProtocolBufferException _) {
            return false;
        }
    }

    private static boolean hasValidMembers(RaftConfigurationProto configuration) {
        return configuration.getPeersCount() > 0
                && Stream.concat(configuration.getPeersList().stream(), configuration.getOldPeersList().stream())
                        .allMatch(ConfigurationFile::hasValidId);
    }

    private static boolean hasValidId(RaftPeerProto peer) {
        try {
            var _ = RaftVoter.incarnation(peer.getId().toStringUtf8());
            return true;
        } catch (IllegalArgumentException e) {
            return false;
        }
    }

    /** Returns true also if the entry was purged from the log. */
    private boolean agreesWithLog(LogEntryProto entry) throws IOException {
        LogEntryProto logged = new RaftDirectory(current).entry(entry.getIndex());
        return logged == null || logged.getConfigurationEntry().equals(entry.getConfigurationEntry());
    }

    private List<LogEntryProto> loggedConfigurations() throws IOException {
        List<LogEntryProto> found = new ArrayList<>();
        for (Name name : new RaftDirectory(current).names()) {
            RaftLogFile.read(name).entries().stream()
                    .map(Entry::proto)
                    .filter(LogEntryProto::hasConfigurationEntry)
                    .forEach(found::add);
        }
        return found;
    }
}
