package io.millrace.replication.ratis.recovery;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.replication.ratis.FileShardLog;
import io.millrace.replication.ratis.TestShard;
import io.millrace.storage.AppliedMark;
import io.millrace.storage.LogPosition;
import io.millrace.storage.StorageException;
import io.millrace.storage.StorageException.Kind;
import io.millrace.storage.file.DiskFiles;
import io.millrace.storage.file.FileOps;
import io.millrace.testing.DiskImage;
import io.millrace.testing.Seeds;
import java.io.IOException;
import java.io.RandomAccessFile;
import java.lang.reflect.Proxy;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Damages a log that Ratis wrote: two terms of five entries each, in two segments. */
class RaftLogRecoveryTest {
    private static final int ENTRIES = 5;

    @TempDir
    static Path written;

    @TempDir
    Path directory;

    private Path segments = Path.of("");
    private Path closed = Path.of("");
    private Path newest = Path.of("");

    @BeforeAll
    static void write() throws Exception {
        for (int run = 0; run < 2; run++) {
            try (TestShard shard = TestShard.open(written)) {
                for (int i = 0; i < ENTRIES; i++) {
                    var _ = shard.propose("e" + (run * ENTRIES + i), 100).get(20, TimeUnit.SECONDS);
                }
            }
        }
    }

    @BeforeEach
    void copy() throws Exception {
        DiskImage.copy(written, directory);
        segments = TestShard.segments(directory);
        try (Stream<Path> files = Files.list(segments)) {
            List<Path> logs = files.filter(file -> RaftLogFile.name(file) != null)
                    .sorted()
                    .toList();
            closed = logs.get(0);
            newest = logs.get(1);
        }
    }

    private RaftLogFile read(Path path) throws IOException {
        RaftLogFile.Name name = RaftLogFile.name(path);
        if (name == null) {
            throw new AssertionError(path);
        }
        return RaftLogFile.read(name);
    }

    private RaftLogRecovery.Recovered recover(AppliedMark applied) {
        try (FileShardLog shardLog = FileShardLog.open(directory.resolve("frames"))) {
            return new RaftLogRecovery("shard/0", segments, shardLog, applied).run();
        }
    }

    private void assertRestartsWith(int entries) throws Exception {
        try (TestShard shard = TestShard.open(directory)) {
            assertThat(shard.applied())
                    .isEqualTo(
                            IntStream.range(0, entries).mapToObj(i -> "e" + i).toList());
            var _ = shard.propose("next", 100).get(20, TimeUnit.SECONDS);
            assertThat(shard.applied()).hasSize(entries + 1).last().isEqualTo("next");
        }
    }

    private static void overwrite(Path file, long position, byte... bytes) throws IOException {
        try (RandomAccessFile out = new RandomAccessFile(file.toFile(), "rw")) {
            out.seek(position);
            out.write(bytes);
        }
    }

    private void assertQuarantined(AppliedMark applied, String why) {
        assertThatThrownBy(() -> recover(applied)).isInstanceOfSatisfying(StorageException.class, e -> {
            assertThat(e.kind()).isEqualTo(Kind.CORRUPT);
            assertThat(e).hasMessageContaining(why);
        });
    }

    @Test
    void changesNothingInAWholeLog() throws Exception {
        RaftLogFile before = read(newest);
        assertThat(recover(AppliedMark.NONE)).isEqualTo(new RaftLogRecovery.Recovered(before.lastValid(), 0, 0));
        assertThat(read(newest).entries()).isEqualTo(before.entries());
    }

    @Seeds(12)
    void cutsATornLastHeader(long seed) throws Exception {
        RaftLogFile before = read(newest);
        int last = before.entries().get(before.entries().size() - 1).position();
        SplittableRandom random = new SplittableRandom(seed);
        // The checksum may end with zeros. Overwriting only those with zeros would leave the entry intact.
        byte[] bytes = Files.readAllBytes(newest);
        int end = before.validBytes();
        while (bytes[end - 1] == 0) {
            end--;
        }
        long cut = random.nextInt(last + 1, end);
        if (random.nextBoolean()) {
            try (RandomAccessFile out = new RandomAccessFile(newest.toFile(), "rw")) {
                out.setLength(cut);
            }
        } else {
            overwrite(newest, cut, new byte[before.validBytes() - (int) cut]);
        }
        RaftLogRecovery.Recovered recovered = recover(AppliedMark.NONE);
        assertThat(recovered.last()).isEqualTo(before.lastValid() - 1);
        assertThat(recovered.tornBytes()).isPositive();
        assertThat(read(newest).damage()).isEqualTo(RaftLogFile.Damage.NONE);
    }

    @Test
    void quarantinesWhenAValidHeaderFollowsADamagedOne() throws Exception {
        int position = read(newest).entries().get(2).position();
        overwrite(newest, position + 9, (byte) 0xff);
        assertQuarantined(AppliedMark.NONE, "is corrupt after entry");
    }

    @Test
    void quarantinesWhenAClosedSegmentIsDamagedOrMissing() throws Exception {
        int position = read(closed).entries().get(2).position();
        byte[] whole = Files.readAllBytes(closed);
        overwrite(closed, position + 9, (byte) 0xff);
        assertQuarantined(AppliedMark.NONE, "is corrupt after entry 1");
        Files.write(closed, Arrays.copyOf(whole, position));
        assertQuarantined(AppliedMark.NONE, "is truncated after entry 1");
        Files.delete(closed);
        assertQuarantined(AppliedMark.NONE, "the Raft log begins at entry");
    }

    @Test
    void quarantinesWhenTheLogEndsBeforeTheAppliedIndexOrItsTermIsUnknown() throws Exception {
        assertQuarantined(new AppliedMark(2, 99, LogPosition.START), "before the last applied entry");
        Files.writeString(segments.resolve("raft-meta"), "term=1\nvotedFor=b1-1\n");
        assertQuarantined(AppliedMark.NONE, "has term 1, but");
        for (String rotten : List.of("term=seven\n", "term=\\uzzzz\n")) {
            Files.writeString(segments.resolve("raft-meta"), rotten);
            assertQuarantined(AppliedMark.NONE, "raft-meta is corrupt");
        }
    }

    /** The replica must not vote again in a term in which it may have voted. */
    @Test
    void skipsTermsWhenAFullDiskLeftAnEmptyTermFile() throws Exception {
        Files.writeString(segments.resolve("raft-meta"), "");
        recover(AppliedMark.NONE);
        assertThat(RaftDirectory.knownTerm(segments)).isEqualTo(10_002);
        assertRestartsWith(2 * ENTRIES);
    }

    /** As after a second full disk, when the segments with the newest term are applied and not read. */
    @Test
    void skipsTermsAfterTheAppliedOne() throws Exception {
        Files.writeString(segments.resolve("raft-meta"), "");
        recover(new AppliedMark(20_000, read(newest).lastValid(), LogPosition.START));
        assertThat(RaftDirectory.knownTerm(segments)).isEqualTo(30_000);
    }

    @Test
    void restoresTheMembersAfterAnyBitOfTheirFileHasFlipped() throws Exception {
        Path file = segments.resolve(ConfigurationFile.NAME);
        byte[] intact = Files.readAllBytes(file);
        var members = new RaftDirectory(segments).configuration().getConfigurationEntry();
        assertThat(members.getPeersList()).hasSize(1);
        for (int bit = 0; bit < 8 * intact.length; bit++) {
            byte[] flipped = intact.clone();
            flipped[bit / 8] ^= (byte) (1 << (bit % 8));
            Files.write(file, flipped);
            new ConfigurationFile(segments).repair(read(newest).lastValid(), false);
            assertThat(new RaftDirectory(segments).configuration().getConfigurationEntry())
                    .as("the members after a flip of bit %d", bit)
                    .isEqualTo(members);
        }
    }

    @Test
    void quarantinesAClusterMemberWhoseMembersAreLostButNotAStandaloneBroker() throws Exception {
        Path file = Files.writeString(segments.resolve(ConfigurationFile.NAME), "");
        Files.delete(closed);
        Files.delete(newest);
        assertThatThrownBy(() -> new ConfigurationFile(segments).repair(99, false))
                .isInstanceOfSatisfying(
                        StorageException.class, e -> assertThat(e.kind()).isEqualTo(Kind.CORRUPT))
                .hasMessageContaining("raft-meta.conf is corrupt");
        new ConfigurationFile(segments).repair(99, true);
        assertThat(file).doesNotExist();
    }

    @Test
    void startsWithAMembersFileThatContradictsTheLog() throws Exception {
        Path file = segments.resolve(ConfigurationFile.NAME);
        Files.write(
                file, Files.readString(file, ISO_8859_1).replace("b1-", "c1-").getBytes(ISO_8859_1));
        assertRestartsWith(2 * ENTRIES);
    }

    @Test
    void startsAfterAFullDiskHasLeftTheFirstMembersEmpty() throws Exception {
        Files.delete(segments.resolve(ConfigurationFile.NAME));
        Files.createFile(segments.resolve(ConfigurationFile.FIRST_MEMBERS));
        assertRestartsWith(2 * ENTRIES);
    }

    @Test
    void doesNotReadWhatIsApplied() throws Exception {
        int position = read(closed).entries().get(2).position();
        overwrite(closed, position + 9, (byte) 0xff);
        long applied = read(closed).last();
        assertThat(recover(new AppliedMark(1, applied, LogPosition.START)).entriesCut())
                .isZero();
    }

    /** A crash can leave 256 MiB of unapplied entries, which take twice that size on the heap. */
    @Test
    void finishesEachSegmentBeforeItReadsTheNext() throws Exception {
        Files.delete(closed);
        Files.delete(newest);
        List<Path> all = new ArrayList<>();
        for (int index = 0; index < ENTRIES; index++) {
            byte[] bytes = SegmentBytes.file(List.of(SegmentBytes.proposal(1, index, new byte[100], true)));
            all.add(Files.write(RaftLogFile.closedPath(segments, index, index), bytes));
        }
        List<String> calls = new ArrayList<>();
        FileOps observed = (FileOps) Proxy.newProxyInstance(
                getClass().getClassLoader(), new Class<?>[] {FileOps.class}, (proxy, method, arguments) -> {
                    Arrays.stream(arguments)
                            .filter(all::contains)
                            .forEach(segment -> calls.add(method.getName() + " " + segment));
                    return method.invoke(DiskFiles.buffered(), arguments);
                });

        try (FileShardLog shardLog = FileShardLog.open(directory.resolve("no frames"))) {
            var recovery = new RaftLogRecovery("shard/0", segments, shardLog, AppliedMark.NONE, observed);

            assertThat(recovery.run()).isEqualTo(new RaftLogRecovery.Recovered(ENTRIES - 1, 0, 0));
        }
        assertThat(calls)
                .containsExactlyElementsOf(all.stream()
                        .flatMap(segment -> Stream.of("open " + segment, "rename " + segment))
                        .toList());
    }

    @Seeds(2 * ENTRIES)
    void cutsTheLogWhereAPayloadIsMissing(long seed) throws Exception {
        int lost = (int) Long.remainderUnsigned(seed, 2 * ENTRIES);
        loseFramesFrom(lost);
        RaftLogRecovery.Recovered recovered = recover(AppliedMark.NONE);
        assertThat(recovered.entriesCut()).isPositive();
        int kept = 0;
        try (Stream<Path> files = Files.list(segments)) {
            for (Path file : (Iterable<Path>) files.filter(each -> RaftLogFile.name(each) != null)::iterator) {
                kept += (int) read(file).entries().stream()
                        .filter(entry -> entry.proto().hasStateMachineLogEntry())
                        .count();
            }
        }
        assertThat(kept).isEqualTo(lost);
        assertThat(recover(AppliedMark.NONE)).isEqualTo(new RaftLogRecovery.Recovered(recovered.last(), 0, 0));
    }

    @Test
    void cutsTheLogWhereAPayloadIsDamaged() throws Exception {
        Path frames = directory.resolve("frames");
        overwrite(frames, Files.size(frames) - 1, (byte) 0x55, (byte) 0x55);
        assertRestartsWith(2 * ENTRIES - 1);
    }

    /** Each frame has a header of 24 bytes and a payload of 100. */
    private void loseFramesFrom(int entry) throws IOException {
        try (RandomAccessFile out =
                new RandomAccessFile(directory.resolve("frames").toFile(), "rw")) {
            out.setLength(entry * 124L + 60);
        }
    }

    @Test
    void forgetsPayloadsWhoseHeaderIsMissing() throws Exception {
        RaftLogFile before = read(newest);
        int last = before.entries().get(before.entries().size() - 1).position();
        try (RandomAccessFile out = new RandomAccessFile(newest.toFile(), "rw")) {
            out.setLength(last);
        }
        assertRestartsWith(2 * ENTRIES - 1);
    }

    @Test
    void givesASegmentItsNameBackWhenTheRenameWasLost() throws Exception {
        Files.move(closed, RaftLogFile.openPath(segments, 0));
        assertThat(recover(AppliedMark.NONE).entriesCut()).isZero();
        assertThat(closed).exists();
    }

    @Test
    void acceptsASegmentWithoutEntries() throws Exception {
        Files.move(
                newest,
                RaftLogFile.closedPath(
                        segments, read(newest).first(), read(newest).lastValid()));
        Path empty = RaftLogFile.openPath(segments, read(segmentFrom(6)).lastValid() + 1);
        Files.write(empty, new byte[] {'R', 'a', 'f', 't'});
        assertRestartsWith(2 * ENTRIES);
    }

    private Path segmentFrom(long first) throws IOException {
        try (Stream<Path> files = Files.list(segments)) {
            return files.filter(file -> {
                        RaftLogFile.Name name = RaftLogFile.name(file);
                        return name != null && name.first() == first;
                    })
                    .findFirst()
                    .orElseThrow();
        }
    }
}
