package io.millrace.tiered.model;

import static io.millrace.tiered.model.ModelCluster.endUnless;

import io.millrace.backup.v1.PackIndex;
import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.internal.v1.RestoreRow;
import io.millrace.objects.format.PackWriter;
import io.millrace.replication.tier.MemoryPacks;
import io.millrace.storage.PackId;
import java.nio.ByteBuffer;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** A cluster that has, in place of shards, a few topics with one block each. */
final class ShardlessCluster {
    private static final int MAX_TOPICS = 4;

    final ModelCluster cluster;
    final ModelRestores restores;
    long freedBytes;

    private final ModelStore store;
    private final Random random;
    private final Set<UUID> topics;

    /** By topic. That of a new topic is not uploaded yet. */
    private final Map<UUID, PackId> packs;

    private long lastUploaded;

    ShardlessCluster(ModelCluster cluster, Map<UUID, PackId> packs, ModelStore store, Random random) {
        this.cluster = cluster;
        this.store = store;
        this.random = random;
        this.restores = new ModelRestores(cluster, store, random);
        this.packs = new LinkedHashMap<>(packs);
        this.topics = new LinkedHashSet<>(packs.keySet());
    }

    /** Copies the data directories. Returns null during an upload or a restore. */
    @Nullable
    ShardlessCluster copy() {
        BackupState state = cluster.state();
        return lastUploaded == state.lastNumber() && state.restore().getState() != RestoreRow.State.RUNNING
                ? new ShardlessCluster(cluster.copy(), packs, store, random)
                : null;
    }

    void check() {
        store.requireStored(cluster.wasFenced() ? "CLONE" : "DELETED", packs.values());
        restores.check();
    }

    /** Starts any activity. */
    void act() {
        int choice = random.nextInt(20);
        if (cluster.state().isFenced()) {
            store.start(cluster::recover);
        } else if (choice < 7) {
            store.start(this::backUp);
        } else if (choice < 15) {
            cluster.startCleanup();
        } else if (choice < 18) {
            store.start(restores::intoAnotherCluster);
        } else {
            store.start(() -> restores.intoItself(pack -> packs.put(createTopic(), pack)));
        }
    }

    /** Deletes topics, and frees the store without a new restore point. */
    void free() {
        deleteTopics();
        int repository = cluster.state().current();
        cluster.history.freeings++;
        try {
            long bytes = cluster.free(topics::contains, () -> cluster.history.abandon(repository, packs.values()));
            freedBytes += bytes;
        } finally {
            cluster.history.freeings--;
        }
    }

    private UUID createTopic() {
        UUID topic = new UUID(3, random.nextLong());
        topics.add(topic);
        return topic;
    }

    private void deleteTopics() {
        topics.removeIf(topic -> random.nextInt(topics.size() > MAX_TOPICS ? 2 : 4) == 0);
        packs.keySet().retainAll(topics);
    }

    private void backUp() {
        deleteTopics();
        createTopic();
        ModelCluster.Backup backup = cluster.begin();
        Map<UUID, PackId> named = new LinkedHashMap<>(packs);
        for (UUID topic : List.copyOf(topics)) {
            PackId former = named.get(topic);
            if (former == null || (former.repository() != backup.repository() && random.nextBoolean())) {
                PackId pack = upload(backup, topic);
                endUnless(cluster.state().lastNumber() == backup.number() && topics.contains(topic));
                packs.put(topic, pack);
                named.put(topic, pack);
            }
        }
        lastUploaded = backup.number();
        cluster.putManifest(backup, named);
    }

    private PackId upload(ModelCluster.Backup backup, UUID topic) {
        PackId id = new PackId(backup.repository(), backup.number(), random.nextLong());
        PackWriter pack = new PackWriter();
        pack.add("", PackIndex.Block.newBuilder().setTopicId(IdBytes.of(topic)), ByteBuffer.allocate(1));
        store.putPack(backup.target(), new MemoryPacks.Pack(id, pack.finish(), List.of()));
        return id;
    }
}
