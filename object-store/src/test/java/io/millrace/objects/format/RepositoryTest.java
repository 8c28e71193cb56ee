package io.millrace.objects.format;

import static io.millrace.objects.store.StoreAssertions.assertFails;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import io.millrace.backup.v1.PackIndex;
import io.millrace.objects.fixture.FaultyStore;
import io.millrace.objects.format.Manifest.ShardSnapshot;
import io.millrace.objects.store.DirectoryStore;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.objects.store.ObjectStoreException.Kind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.atomic.AtomicLong;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

class RepositoryTest {
    private static final ObjectId PACK = new ObjectId(7, -2);

    @TempDir
    Path root;

    private FaultyStore store;
    private Repository repository;

    @BeforeEach
    void create() {
        store = new FaultyStore(new DirectoryStore(root));
        repository = new Repository(store, "one");
        repository.create("cluster");
    }

    private static PackIndex.Block add(PackWriter pack, String topic, byte[] bytes) {
        return pack.add(
                topic, PackIndex.Block.newBuilder().setTopicId(ByteString.copyFromUtf8(topic)), ByteBuffer.wrap(bytes));
    }

    private void putSmallPack() {
        PackWriter pack = new PackWriter();
        add(pack, "orders", "batches".getBytes(UTF_8));
        repository.putPack(PACK, pack);
    }

    private Manifest putManifest(long number) {
        SnapshotPart part = new SnapshotPart(new ObjectId(number, 5), 10, "ab");
        Manifest manifest = new Manifest(
                new ManifestId(number, 1_700_000_000_123L, -1),
                Map.of(1, "one", 2, "two"),
                List.of(part),
                List.of(new ShardSnapshot(1, List.of(part), List.of())));
        repository.putManifest(manifest);
        return manifest;
    }

    @Test
    void aPackGrowsUntilItIsFull() {
        PackWriter pack = new PackWriter(1 << 20);
        Random random = new Random(1);
        List<byte[]> blocks = new ArrayList<>();
        while (!pack.isFull()) {
            byte[] block = new byte[1 + random.nextInt(100_000)];
            random.nextBytes(block);
            add(pack, "topic-" + blocks.size() % 2, block);
            blocks.add(block);
        }
        assertThat(repository.putPack(PACK, pack)).isBetween(1 << 20, (1 << 20) + 101_000);

        PackIndex index = repository.packIndex(PACK);
        assertThat(index.getTopicsList()).extracting(PackIndex.Topic::getName).containsExactly("topic-0", "topic-1");
        assertThat(index.getBlocksList().stream().map(block -> repository.readBlock(PACK, block)))
                .containsExactlyElementsOf(blocks);
    }

    @Test
    void findsEveryChangedOrMissingByteOfAPack() throws IOException {
        putSmallPack();
        assertFindsEveryDefect(
                repository.packKey(PACK),
                () -> repository.packIndex(PACK).getBlocksList().forEach(block -> repository.readBlock(PACK, block)));
    }

    @Test
    void findsEveryChangedOrMissingByteOfAManifest() throws IOException {
        ManifestId id = putManifest(3).id();
        assertFindsEveryDefect(repository.manifestKey(id), () -> repository.manifest(id));
    }

    @Test
    void findsEveryChangedOrMissingByteOfASnapshot() throws IOException {
        SnapshotWriter writer = new SnapshotWriter(repository, () -> PACK);
        writer.add(BytesValue.of(ByteString.copyFromUtf8("entry")));
        List<SnapshotPart> parts = writer.finish();
        assertFindsEveryDefect(
                repository.snapshotKey(PACK),
                () -> repository.readSnapshot(parts, BytesValue.parser()).forEachRemaining(entry -> {}));
    }

    private void assertFindsEveryDefect(String key, Runnable read) throws IOException {
        Path file = root.resolve(key);
        byte[] intact = Files.readAllBytes(file);
        read.run();
        for (int i = 0; i < intact.length; i++) {
            byte[] changed = intact.clone();
            changed[i] ^= 1;
            for (byte[] defective : List.of(changed, Arrays.copyOf(intact, i))) {
                Files.write(file, defective);
                assertThatExceptionOfType(ObjectStoreException.class)
                        .as("byte %d", i)
                        .isThrownBy(read::run)
                        .withMessageContaining(key);
            }
        }
    }

    @Test
    void aSnapshotContinuesInFurtherParts() {
        AtomicLong ids = new AtomicLong();
        SnapshotWriter writer = new SnapshotWriter(repository, () -> new ObjectId(1, ids.incrementAndGet()), 2 << 20);
        Random random = new Random(1);
        List<BytesValue> entries = new ArrayList<>();
        for (int i = 0; i < 50; i++) {
            byte[] bytes = new byte[i % 10 == 0 ? 0 : 130_000];
            random.nextBytes(bytes);
            entries.add(BytesValue.of(ByteString.copyFrom(bytes)));
        }
        entries.forEach(writer::add);
        List<SnapshotPart> parts = writer.finish();

        List<BytesValue> read = new ArrayList<>();
        repository.readSnapshot(parts, BytesValue.parser()).forEachRemaining(read::add);
        assertThat(parts).hasSize(3);
        assertThat(read.equals(entries)).isTrue();
    }

    @Test
    void listsRestorePointsFromANumber() throws IOException {
        List<Manifest> manifests = List.of(putManifest(9), putManifest(10), putManifest(11));
        Files.createFile(root.resolve(repository.manifestKey(new ManifestId(12, 0, 0)) + ".123.tmp"));

        assertThat(repository.manifests(10).map(repository::manifest)).isEqualTo(manifests.subList(1, 3));
        assertThat(repository.manifests(12)).isEmpty();
        assertThat(repository.hasManifest(new ManifestId(12, 0, 0))).isFalse();
    }

    @Test
    void refusesARenamedManifest() throws IOException {
        ManifestId other = new ManifestId(4, 0, 0);
        Files.move(
                root.resolve(repository.manifestKey(putManifest(3).id())), root.resolve(repository.manifestKey(other)));
        assertFails(Kind.DAMAGED, "contains restore point 0000000003", () -> repository.manifest(other));
    }

    @Test
    void listsWhatACrashedWriteLeftBehind() throws IOException {
        putSmallPack();
        String temporary = repository.packKey(new ObjectId(8, 1)) + ".123.tmp";
        Files.createFile(root.resolve(temporary));
        Files.createFile(root.resolve("one/packs/README"));

        assertThat(repository.packs()).extracting(Repository.Listed::complete).containsExactly(true, false);
        repository.delete(temporary);
        assertThat(repository.packs()).extracting(Repository.Listed::id).containsExactly(PACK);
    }

    @Test
    void aVolumeThatIsNotMountedIsNoLoss() throws IOException {
        assertFails(Kind.MISSING, PACK.toString(), () -> repository.readPack(PACK, 0, 1));
        Files.move(root.resolve("one"), root.resolve("elsewhere"));

        String message = "Repository one does not exist";
        assertFails(Kind.NO_STORE, message, () -> repository.readPack(PACK, 0, 1));
        assertFails(Kind.NO_STORE, message, () -> repository.packSize(PACK));
        assertFails(Kind.NO_STORE, message, repository::clusterId);
        assertFails(Kind.NO_STORE, message, repository::lockIds);
        assertFails(Kind.NO_STORE, message, () -> repository.manifests(0).toList());
    }

    @Test
    void withoutItsDescriptionARepositoryIsReadableButReportsNoLostRecords() {
        Manifest manifest = putManifest(1);
        repository.delete("one/repository.json");

        assertThat(Repository.all(store)).containsExactly(repository);
        assertThat(repository.manifest(manifest.id())).isEqualTo(manifest);
        assertThat(repository.lockIds()).isEmpty();
        assertFails(Kind.NO_STORE, "repository.json is missing", () -> repository.readPack(PACK, 0, 1));
        assertFails(
                Kind.MISSING,
                ".snapshot",
                () -> repository.readPart(manifest.parts().get(0)));
        assertThat(repository.hasManifest(new ManifestId(2, 0, 0))).isFalse();
    }

    @Test
    void leavesRetriesToTheStore() {
        FaultyStore.Rule outage = store.outage();
        assertFails(Kind.UNAVAILABLE, "Injected", this::putSmallPack);
        assertThat(outage.hits()).isOne();
    }

    @Test
    void aDamagedLockStillCounts() throws IOException {
        Lock lock = new Lock(new ObjectId(2, 1), "other", 5, "restore");
        repository.putLock(lock);
        Files.writeString(root.resolve(repository.lockKey(PACK)), "{");
        assertThat(repository.locks()).containsExactly(lock, new Lock(PACK, "", 0, "damaged"));
    }

    @Test
    void staysInItsRepository() {
        new Repository(store, "two").create("other");
        store.put("unrelated/file", ByteBuffer.allocate(1));

        assertThat(Repository.all(store)).extracting(Repository::clusterId).containsExactly("cluster", "other");
        assertThatIllegalArgumentException().isThrownBy(() -> repository.delete("two/repository.json"));
        assertThatIllegalArgumentException().isThrownBy(() -> new Repository(store, "../two"));
    }
}
