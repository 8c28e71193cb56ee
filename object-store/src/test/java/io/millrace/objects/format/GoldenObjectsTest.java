package io.millrace.objects.format;

import static io.millrace.objects.store.StoreAssertions.assertFails;
import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.backup.v1.PackIndex;
import io.millrace.common.Digests;
import io.millrace.objects.format.Manifest.ShardSnapshot;
import io.millrace.objects.store.DirectoryStore;
import io.millrace.objects.store.ObjectStoreException.Kind;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Holds the keys and bytes of format 1. They never change; a new format gets constants of its own. */
class GoldenObjectsTest {
    private static final ObjectId ID = new ObjectId(42, 0xfedcba9876543210L);

    @TempDir
    Path root;

    private Repository repository() {
        Repository repository = new Repository(new DirectoryStore(root), "r1");
        repository.create("c1");
        return repository;
    }

    /** Appends the checksum as the format's page describes it. */
    private static String signed(String json) {
        String checksum = HexFormat.of().formatHex(Digests.sha256().digest(json.getBytes(UTF_8)));
        return json + ",\"checksum\":\"" + checksum + "\"}\n";
    }

    private void assertObject(String key, String json) {
        assertThat(root.resolve(key)).hasBinaryContent(signed(json).getBytes(UTF_8));
    }

    @Test
    void jsonObjects() {
        Repository repository = repository();
        SnapshotPart part = new SnapshotPart(ID, 9, "00ff");
        repository.putLock(new Lock(ID, "c2", 1_000, "restore"));
        repository.putManifest(new Manifest(
                new ManifestId(42, 1_772_357_400_007L, 255),
                Map.of(1, "r1"),
                List.of(part),
                List.of(new ShardSnapshot(3, List.of(part), List.of()))));

        assertObject("r1/repository.json", """
                {"format":1,"repository":"r1","cluster":"c1"\
                """);
        assertObject("r1/locks/0000000042-fedcba9876543210.json", """
                {"format":1,"cluster":"c2","timeMillis":1000,"reason":"restore"\
                """);
        assertObject("r1/manifests/0000000042-20260301T093000.007Z-00000000000000ff.json", """
                {"format":1,"number":42,"timeMillis":1772357400007,"token":"00000000000000ff",\
                "repositories":[{"number":1,"id":"r1"}],\
                "metadata":[{"id":"0000000042-fedcba9876543210","size":9,"sha256":"00ff"}],\
                "shards":[{"shard":3,"full":[{"id":"0000000042-fedcba9876543210","size":9,"sha256":"00ff"}],\
                "differential":[]}]\
                """);
    }

    @Test
    void pack() {
        PackWriter pack = new PackWriter();
        PackIndex.Block.Builder block = PackIndex.Block.newBuilder()
                .setTopicId(ByteString.fromHex("aa"))
                .setPartition(2)
                .setBaseOffset(3)
                .setLastOffset(4)
                .setLeaderEpoch(-1)
                .setBatches(5)
                .setRecords(6)
                .setMaxTimestamp(7)
                .setAppendedMillis(8);
        pack.add("t", block, ByteBuffer.wrap("123456789".getBytes(UTF_8)));
        repository().putPack(ID, pack);

        String header = "4d52504b" + "00000001";
        String index = "0a06" + "0a01aa" + "120174" + "121c" + "0a01aa" + "1002" + "1803" + "2004" + "2801" + "3008"
                + "3809" + "4005" + "4806" + "500e" + "5810" + "65839206e3";
        String trailer = "00000026" + "5caafc27" + "4d52504b";
        assertThat(root.resolve("r1/packs/0000000042-fedcba9876543210.pack"))
                .hasBinaryContent(HexFormat.of().parseHex(header + "313233343536373839" + index + trailer));
    }

    @Test
    void ignoresNewFieldsAndRefusesANewerFormat() {
        Repository repository = repository();
        repository.putVerified(
                "r1/repository.json", UTF_8.encode(signed("{\"format\":1,\"cluster\":\"c3\",\"new\":[]")));
        assertThat(repository.clusterId()).isEqualTo("c3");

        repository.putVerified("r1/repository.json", UTF_8.encode(signed("{\"format\":2")));
        assertFails(Kind.NEWER_FORMAT, "Upgrade the brokers", repository::clusterId);

        repository.putVerified("r1/repository.json", UTF_8.encode(signed("{\"format\":1")));
        assertFails(Kind.DAMAGED, "field cluster", repository::clusterId);
    }
}
