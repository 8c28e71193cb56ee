package io.millrace.replication.ratis.recovery;

import io.millrace.common.Directories;
import io.millrace.replication.RaftVoter;
import io.millrace.replication.checkpoint.RaftFiles;
import io.millrace.replication.payload.InlineCopies.Segment;
import io.millrace.replication.ratis.RaftGroupSpec;
import io.millrace.replication.ratis.recovery.RaftLogFile.Entry;
import io.millrace.replication.ratis.recovery.RaftLogFile.Name;
import io.millrace.storage.StorageException;
import io.millrace.storage.StorageException.Kind;
import io.millrace.storage.file.DiskFiles;
import io.millrace.storage.file.SmallFile;
import java.io.IOException;
import java.io.Reader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Properties;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.RaftConfigurationProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerProto;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.protocol.RaftGroupId;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.InvalidProtocolBufferException;
import org.jspecify.annotations.Nullable;

/**
 * The files of one Raft group, while it is closed. Used by one thread at a time. They are the segments of the log,
 * {@code raft-meta} with term and vote, and {@code raft-meta.conf} with the configuration.
 */
public final class RaftDirectory implements RaftFiles {
    private static final String META_FILE = "raft-meta";
    private static final String TERM = "term";
    private static final String VOTE = "votedFor";

    private final Path current;

    /** @param directory as in {@link RaftGroupSpec} */
    public RaftDirectory(Path directory, UUID clusterId, int shard) {
        this(directory.resolve(groupId(clusterId, shard).getUuid().toString()).resolve("current"));
    }

    /** @param current directory of the segment files; it need not exist */
    public RaftDirectory(Path current) {
        this.current = current;
    }

    /**
     * Returns the id of a shard's Raft group. It is the same on all brokers of a cluster, and differs between clusters.
     */
    public static RaftGroupId groupId(UUID clusterId, int shard) {
        byte[] groupName = ("millrace/" + clusterId + "/" + shard).getBytes(StandardCharsets.UTF_8);
        return RaftGroupId.valueOf(UUID.nameUUIDFromBytes(groupName));
    }

    @Override
    public long lastIndex() throws IOException {
        List<Name> names = names();
        if (names.isEmpty()) {
            return -1;
        }
        Name newest = names.get(names.size() - 1);
        return newest.last() >= 0 ? newest.last() : RaftLogFile.read(newest).lastValid();
    }

    @Override
    public long term(long raftIndex) throws IOException {
        LogEntryProto entry = entry(raftIndex);
        return entry == null ? -1 : entry.getTerm();
    }

    /** Returns null if the log lacks the entry. */
    @Nullable
    LogEntryProto entry(long raftIndex) throws IOException {
        for (Name name : names()) {
            if (name.first() <= raftIndex && (name.last() < 0 || raftIndex <= name.last())) {
                List<Entry> entries = RaftLogFile.read(name).entries();
                int at = (int) (raftIndex - name.first());
                return at < entries.size() ? entries.get(at).proto() : null;
            }
        }
        return null;
    }

    @Override
    public void startAfter(long term, long raftIndex) throws IOException {
        if (!Files.isDirectory(current)) {
            return; // the replica never started, so it has neither log nor vote
        }
        List<Name> names = names();
        if (!names.isEmpty() && names.get(0).first() > raftIndex) {
            return; // the log already begins there
        }
        // Delete the newest first, so that a crash in between leaves no gap.
        for (int i = names.size() - 1; i >= 0; i--) {
            Files.delete(names.get(i).path());
        }
        raiseTerm(current, term);
        Directories.force(current);
    }

    /**
     * Replaces log, vote and configuration, so that the replica continues after this entry as the only voter. The entry's
     * term must be higher than any that the replica has seen. Durable on return; idempotent.
     */
    public void startAlone(long term, long raftIndex, RaftVoter self) throws IOException {
        DiskFiles.buffered().createDirectories(current);
        for (Name name : names()) {
            Files.delete(name.path());
        }
        RaftPeerProto.Builder peer = RaftPeerProto.newBuilder()
                .setId(ByteString.copyFromUtf8(self.peerId()))
                .setAddress(self.host() + ":" + self.raftPort())
                .setStartupRole(RaftPeerRole.FOLLOWER);
        LogEntryProto entry = LogEntryProto.newBuilder()
                .setTerm(term)
                .setIndex(raftIndex)
                .setConfigurationEntry(RaftConfigurationProto.newBuilder().addPeers(peer))
                .build();
        replace(current, ConfigurationFile.NAME, entry.toByteArray());
        writeTerm(current, term);
        Directories.force(current);
    }

    /** Returns the last configuration entry that was applied; an empty entry if there is none. Throws StorageException CORRUPT. */
    LogEntryProto configuration() throws IOException {
        Path file = current.resolve(ConfigurationFile.NAME);
        try {
            return Files.exists(file)
                    ? LogEntryProto.parseFrom(Files.readAllBytes(file))
                    : LogEntryProto.getDefaultInstance();
        } catch (InvalidProtocolBufferException e) {
            throw new StorageException(Kind.CORRUPT, file + " is corrupt", e);
        }
    }

    /** Raises the stored term. The replica must not have voted in this term. */
    static void raiseTerm(Path current, long term) throws IOException {
        if (knownTerm(current) < term) {
            writeTerm(current, term);
        }
    }

    private static void writeTerm(Path current, long term) throws IOException {
        String text = TERM + "=" + term + "\n" + VOTE + "=\n";
        replace(current, META_FILE, text.getBytes(StandardCharsets.UTF_8));
    }

    static void replace(Path current, String name, byte[] bytes) throws IOException {
        SmallFile.write(DiskFiles.buffered(), current, name, bytes);
    }

    /** Returns whether there is a term file without a term. Ratis leaves such a file if the disk is full. */
    static boolean hasLostTerm(Path current) throws IOException {
        return Files.exists(current.resolve(META_FILE)) && knownTerm(current) < 0;
    }

    /**
     * Returns whether Ratis could not rename a new term file because another of its threads had done so. In Ratis 3.3.1
     * a replica's own election and the request of a peer use the same temporary file without a common lock.
     */
    public static boolean isConcurrentTermWrite(Throwable failure) {
        return failure instanceof NoSuchFileException rename
                && rename.getOtherFile() != null
                && Path.of(rename.getOtherFile()).endsWith(META_FILE)
                && Files.exists(Path.of(rename.getOtherFile()));
    }

    long knownTerm() throws IOException {
        return knownTerm(current);
    }

    /** Returns the term that a group has stored; -1 if there is none. Throws StorageException CORRUPT. */
    static long knownTerm(Path current) throws IOException {
        try {
            return Long.parseLong(readMeta(current).getProperty(TERM, "-1"));
        } catch (IllegalArgumentException e) {
            throw new StorageException(Kind.CORRUPT, current.resolve(META_FILE) + " is corrupt", e);
        }
    }

    /** Returns the contents of the term file; empty if there is no such file. */
    private static Properties readMeta(Path current) throws IOException {
        Properties properties = new Properties();
        Path meta = current.resolve(META_FILE);
        if (Files.exists(meta)) {
            try (Reader in = Files.newBufferedReader(meta)) {
                properties.load(in);
            }
        }
        return properties;
    }

    /** Returns the segment files in ascending order. The group may be running, and any thread may call this. */
    public List<Segment> segments() throws IOException {
        return names().stream()
                .map(name -> new Segment(
                        name.first(), name.last(), name.path().toFile().length()))
                .toList();
    }

    /** Returns whether no file has an entry below this index, even after a power failure. As {@link #segments}. */
    public boolean beginsAtOrAfter(long raftIndex) throws IOException {
        // A listing can miss a file that is renamed meanwhile, but each segment is renamed only when it is closed.
        for (int listing = 0; listing < 2; listing++) {
            if (names().stream().anyMatch(name -> name.first() < raftIndex)) {
                return false;
            }
        }
        Directories.force(current);
        return true;
    }

    List<Name> names() throws IOException {
        List<Name> names = new ArrayList<>();
        if (Files.isDirectory(current)) {
            try (Stream<Path> paths = Files.list(current)) {
                for (Path path : (Iterable<Path>) paths::iterator) {
                    Name found = RaftLogFile.name(path);
                    if (found != null) {
                        names.add(found);
                    }
                }
            }
        }
        names.sort(Comparator.comparingLong(Name::first));
        return names;
    }
}
