package io.millrace.replication.checkpoint;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.storage.AppliedMark;
import io.millrace.storage.LogPosition;
import io.millrace.storage.StorageException;
import io.millrace.storage.StorageException.Kind;
import io.millrace.storage.clean.Pace;
import io.millrace.storage.file.FaultyFileOps;
import io.millrace.storage.file.FaultyFileOps.InjectedFault;
import io.millrace.testing.Seeds;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.Map;
import java.util.SplittableRandom;
import java.util.TreeMap;
import org.junit.jupiter.api.Test;

/** After an install, wherever it was cut, a start finds the old replica or the new one, never some of each. */
class CheckpointInstallTest {
    private static final ReplicaPaths PATHS = new ReplicaPaths(Path.of("/shards/3"));
    private static final AppliedMark MARK = new AppliedMark(4, 100, new LogPosition(0, 64));

    private final FaultyFileOps disk = new FaultyFileOps();
    private final MemoryRaft raft = new MemoryRaft();
    private final MemorySource source = new MemorySource();

    /** A Raft log with entries 0 to {@code last} of one term; its one change meets a fault of its own. */
    private final class MemoryRaft implements RaftFiles {
        long last = 40;
        long term = 2;
        boolean failing;

        @Override
        public long lastIndex() {
            return last;
        }

        @Override
        public long term(long raftIndex) {
            return raftIndex >= 0 && raftIndex <= last ? term : -1;
        }

        @Override
        public void startAfter(long after, long raftIndex) throws IOException {
            assertThat(isNew())
                    .as("the log goes when the checkpoint is in place")
                    .isTrue();
            if (failing) {
                failing = false;
                throw new InjectedFault("no log can be deleted");
            }
            last = -1;
            term = Math.max(term, after);
        }
    }

    private CheckpointInstall install() {
        return new CheckpointInstall(PATHS, raft, disk);
    }

    private void prepare(boolean hasOld, boolean hasLog) throws IOException {
        source.mark = MARK;
        source.put("index/CURRENT", 100, new SplittableRandom(1));
        source.put("index/000001.sst", 9_000, new SplittableRandom(2));
        if (hasLog) {
            source.put("log/0000000000.seg", 5_000, new SplittableRandom(3));
        }
        if (hasOld) {
            for (String name : new String[] {"index/CURRENT", "index/000009.sst", "log/0000000000.seg", "raft/meta"}) {
                disk.put(PATHS.directory().resolve(name), "old".getBytes(StandardCharsets.UTF_8));
            }
        }
        new CheckpointDownload(MemorySource.SHARD, PATHS, 0, disk, Pace.UNBOUNDED).run(source);
    }

    /** Index and log of the replica, by name. */
    private Map<String, byte[]> replica() {
        Map<String, byte[]> found = new TreeMap<>();
        disk.files().forEach((file, bytes) -> {
            String name = PATHS.directory().relativize(file).toString();
            if (name.startsWith("index/") || name.startsWith("log/")) {
                found.put(name, bytes);
            }
        });
        return found;
    }

    private boolean isNew() {
        Map<String, byte[]> found = replica();
        return found.keySet().equals(source.files.keySet())
                && found.entrySet().stream()
                        .allMatch(each -> java.util.Arrays.equals(each.getValue(), source.bytes(each.getKey())));
    }

    private boolean isOld(boolean hasOld) {
        Map<String, byte[]> found = replica();
        return hasOld
                ? found.keySet().equals(java.util.Set.of("index/CURRENT", "index/000009.sst", "log/0000000000.seg"))
                        && found.values().stream().allMatch(bytes -> bytes.length == 3)
                : found.isEmpty();
    }

    private void assertInstalled() {
        disk.crash();
        assertThat(isNew()).isTrue();
        assertThat(raft.last).isEqualTo(-1);
        assertThat(raft.term).isEqualTo(4);
        assertThat(install().finish()).isFalse();
        assertThat(install().ready()).isNull();
        assertThat(install().deleteReplaced(Pace.UNBOUNDED)).isTrue();
        assertThat(disk.files().keySet())
                .allMatch(file -> file.startsWith(PATHS.index())
                        || file.startsWith(PATHS.log())
                        || file.startsWith(PATHS.raft()));
    }

    @Test
    void putsTheNewOneInTheOldOnesPlace() throws Exception {
        prepare(true, true);
        assertThat(install().ready()).isEqualTo(source.manifest());

        assertThat(install().install(40)).isTrue();

        assertInstalled();
    }

    @Test
    void installsWhereThereWasNothing() throws Exception {
        raft.last = -1;
        prepare(false, true);
        assertThat(install().install(-1)).isTrue();
        assertInstalled();
    }

    /** A shard whose log is empty, such as that of the metadata. */
    @Test
    void installsACheckpointWithoutALog() throws Exception {
        prepare(true, false);
        assertThat(install().install(40)).isTrue();
        assertInstalled();
    }

    @Test
    void leavesAReplicaThatHasComeAsFarAlone() throws Exception {
        prepare(true, true);

        assertThat(install().install(100)).as("applied").isFalse();
        raft.last = 100;
        raft.term = 4;
        assertThat(install().install(90)).as("in its log").isFalse();
        raft.last = 120;
        assertThat(install().install(90)).as("behind it in its log").isFalse();

        assertThat(isOld(true)).isTrue();
        assertThat(raft.last).isEqualTo(120);
        // Another entry stands there: what follows it was never committed.
        raft.term = 3;
        assertThat(install().install(90)).isTrue();
        assertInstalled();
    }

    @Test
    void installsNothingThatIsNotWhole() throws Exception {
        prepare(true, true);
        disk.flipBit(PATHS.incoming().resolve("complete"), 1, 1);

        assertThat(install().ready()).isNull();
        assertThatThrownBy(() -> install().install(40)).isInstanceOf(IllegalStateException.class);
        assertThat(isOld(true)).isTrue();
    }

    /** Power fails at each of its steps, or the process alone and power later, in each kind of replica. */
    @Test
    void isFinishedOrUndoneAfterALossOfPowerAtEachStep() throws Exception {
        for (boolean hasOld : new boolean[] {true, false}) {
            for (boolean hasLog : new boolean[] {true, false}) {
                for (boolean lost : new boolean[] {true, false}) {
                    int steps = 1;
                    while (cut(hasOld, hasLog, lost, steps)) {
                        steps++;
                    }
                    assertThat(steps).isGreaterThan(15);
                }
            }
        }
    }

    /** Whether it was cut. */
    private boolean cut(boolean hasOld, boolean hasLog, boolean powerLost, int step) throws IOException {
        CheckpointInstallTest run = new CheckpointInstallTest();
        run.raft.last = hasOld ? 40 : -1;
        run.prepare(hasOld, hasLog);
        run.disk.failNth(step);
        boolean cut = false;
        try {
            run.install().install(run.raft.last);
        } catch (StorageException e) {
            assertThat(e).hasCauseInstanceOf(InjectedFault.class);
            cut = true;
        }
        if (powerLost) {
            run.disk.crash();
        } else {
            run.disk.kill();
        }
        run.disk.heal();
        boolean finished = run.install().finish();
        if (run.isOld(hasOld)) {
            assertThat(finished).isFalse();
            assertThat(run.raft.last).isEqualTo(hasOld ? 40 : -1);
            assertThat(run.install().install(run.raft.last)).isTrue();
        }
        run.assertInstalled();
        return cut;
    }

    /** A retry must not rely on a step that the failed attempt made without an fsync. */
    @Test
    void survivesAnErrorAtEachStepAndThenALossOfPowerAtEachStep() throws Exception {
        boolean metError = true;
        for (int error = 1; metError; error++) {
            boolean metPowerLoss = true;
            for (int powerLoss = 1; metPowerLoss; powerLoss++) {
                CheckpointInstallTest run = new CheckpointInstallTest();
                run.prepare(true, true);
                metError = !run.attempt(error);
                metPowerLoss = !run.attempt(powerLoss);
                run.disk.crash();
                assertThat(run.attempt(Integer.MAX_VALUE)).isTrue();
                run.assertInstalled();
            }
        }
    }

    /** Starts or continues the installation, and returns whether it ended before the step that fails. */
    private boolean attempt(int failingStep) {
        boolean begun = install().ready() == null;
        disk.failNth(failingStep);
        try {
            if (begun) {
                install().finish();
            } else {
                install().install(40);
            }
            return true;
        } catch (StorageException e) {
            assertThat(e).hasCauseInstanceOf(InjectedFault.class);
            assertThat(e.kind()).isEqualTo(Kind.IO);
            return false;
        } finally {
            disk.heal();
        }
    }

    /** Cut again and again, by errors, by the end of the process, and by loss of power. */
    @Seeds(40)
    void survivesCutsOfAllKinds(long seed) throws Exception {
        SplittableRandom random = new SplittableRandom(seed);
        prepare(true, true);
        while (true) {
            raft.failing = random.nextInt(4) == 0;
            if (attempt(1 + random.nextInt(30))) {
                break;
            }
            switch (random.nextInt(3)) {
                case 0 -> disk.crashTorn(random);
                case 1 -> disk.kill();
                default -> disk.heal();
            }
            disk.heal();
            assertThat(install().ready() == null || isOld(true)).isTrue();
        }
        disk.heal();
        assertInstalled();
    }

    @Test
    void startsNothingOverADamagedInstall() throws Exception {
        prepare(true, true);
        raft.failing = true;
        assertThatThrownBy(() -> install().install(40)).isInstanceOf(StorageException.class);
        disk.flipBit(PATHS.installing().resolve("manifest"), 20, 1);

        assertThatThrownBy(() -> install().finish())
                .isInstanceOfSatisfying(
                        StorageException.class, e -> assertThat(e.kind()).isEqualTo(Kind.CORRUPT));
    }

    @Test
    void deletesWhatWasReplacedStepByStep() throws Exception {
        prepare(true, true);
        install().install(40);
        disk.put(PATHS.replaced().resolve("1/log/0000000007.seg"), new byte[40 << 20]);

        assertThat(install().deleteReplaced(bytes -> false)).isFalse();
        assertThat(install().deleteReplaced(Pace.UNBOUNDED)).isTrue();
        assertInstalled();
    }
}
