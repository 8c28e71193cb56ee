package io.millrace.tiered.model;

import static io.millrace.replication.tier.BlockInvariants.require;

import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.ObjectStore;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.replication.extent.BlockSource;
import io.millrace.replication.tier.MemoryPacks;
import io.millrace.storage.PackId;
import io.millrace.tiered.repository.Repositories;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.OptionalLong;
import java.util.Random;
import java.util.TreeMap;
import java.util.function.BooleanSupplier;

/**
 * An object store in memory. Any request can fail, and that of an activity can wait for others. A write that has failed
 * takes effect at once, later or never.
 */
final class ModelStore implements ObjectStore {
    final Interleaving activities = new Interleaving();

    /** The stored packs, as shards read them. */
    final MemoryPacks packs = new MemoryPacks();

    int failedRequests;
    int deletedPacks;
    int deletions;

    private final Random random;
    private final int failingPerMille;
    private final NavigableMap<String, byte[]> objects = new TreeMap<>();
    private final Map<String, PackId> packIds = new HashMap<>();
    private final Map<String, BooleanSupplier> arrivals = new HashMap<>();
    private final Map<Thread, Runnable> lockListeners = new HashMap<>();
    private final List<Runnable> lateWrites = new ArrayList<>();

    /** The number of requests that the present outage still affects. */
    private int outageRequests;

    /** The checks of the model read blocks too, and must not fail. */
    private boolean isAttempting;

    ModelStore(Random random) {
        this.random = random;
        this.failingPerMille = random.nextInt(30);
    }

    void beginOutage() {
        outageRequests = random.nextInt(10);
    }

    /** Runs work of the model's own thread, whose reads of blocks can fail too. See {@link #succeeds}. */
    boolean attempt(Runnable work) {
        isAttempting = true;
        try {
            return succeeds(work);
        } finally {
            isAttempting = false;
        }
    }

    /** Starts an activity, which ends at its first failure. */
    void start(Runnable work) {
        activities.start(() -> succeeds(work));
    }

    /** Returns false if a request has failed, an object was collected meanwhile, or the metadata has refused a change. */
    static boolean succeeds(Runnable work) {
        try {
            work.run();
            return true;
        } catch (ObjectStoreException e) {
            require(
                    "OUTAGE",
                    e.kind() == ObjectStoreException.Kind.UNAVAILABLE || e.kind() == ObjectStoreException.Kind.MISSING,
                    e);
            return false;
        } catch (FaultException e) {
            ErrorCode code = e.fault().code();
            require("OUTAGE", code == ErrorCode.SHARD_UNAVAILABLE || code == ErrorCode.FENCED, e.fault());
            return false;
        }
    }

    /** Repeats work until it succeeds. */
    static void persist(Runnable work) {
        boolean isDone = false;
        while (!isDone) {
            isDone = succeeds(work);
        }
    }

    /** Returns the source for one read of a block. */
    BlockSource blocks() {
        return isAttempting && fails() ? BlockSource.NONE : packs;
    }

    void putPack(Repository repository, MemoryPacks.Pack pack) {
        String key = repository.packKey(Repositories.objectId(pack.id()));
        packIds.put(key, pack.id());
        write(key, () -> {
            packs.put(pack);
            objects.put(key, Arrays.copyOf(pack.bytes().array(), pack.bytes().limit()));
        });
    }

    /** Calls a listener when a PUT is about to take effect. The object is lost if it returns false. */
    void onArrival(String key, BooleanSupplier listener) {
        arrivals.put(key, listener);
    }

    /** Calls a listener whenever the calling thread has listed locks. */
    void onLockListing(Runnable listener) {
        lockListeners.put(Thread.currentThread(), listener);
    }

    void completeLateWrite() {
        if (!lateWrites.isEmpty()) {
            lateWrites.remove(random.nextInt(lateWrites.size())).run();
        }
    }

    /** Sends no request. */
    boolean has(String key) {
        return objects.containsKey(key);
    }

    void requireStored(String invariant, Collection<PackId> named) {
        named.forEach(pack -> require(invariant, packs.packs.containsKey(pack), pack));
    }

    @Override
    public void put(String key, ByteBuffer bytes) {
        byte[] copy = new byte[bytes.remaining()];
        bytes.duplicate().get(copy);
        write(key, () -> {
            if (arrivals.getOrDefault(key, () -> true).getAsBoolean()) {
                objects.put(key, copy);
            }
        });
    }

    @Override
    public byte[] get(String key, int maxBytes) {
        read(key);
        byte[] bytes = objects.get(key);
        if (bytes == null) {
            throw ObjectStoreException.missing(key);
        }
        return bytes;
    }

    @Override
    public byte[] get(String key, long position, int length) {
        return Arrays.copyOfRange(get(key, Integer.MAX_VALUE), (int) position, (int) position + length);
    }

    @Override
    public OptionalLong head(String key) {
        read(key);
        byte[] bytes = objects.get(key);
        return bytes == null ? OptionalLong.empty() : OptionalLong.of(bytes.length);
    }

    @Override
    public List<Entry> page(String folder, String after) {
        read(folder);
        if (folder.endsWith("/locks")) {
            lockListeners.getOrDefault(Thread.currentThread(), () -> {}).run();
        }
        return objects.tailMap(after.isEmpty() ? folder : after, false).entrySet().stream()
                .takeWhile(object -> object.getKey().startsWith(folder))
                .limit(PAGE_SIZE)
                .map(object -> new Entry(object.getKey(), object.getValue().length))
                .toList();
    }

    @Override
    public List<String> folders() {
        read("");
        return objects.keySet().stream()
                .map(key -> key.split("/")[0])
                .distinct()
                .toList();
    }

    @Override
    public void delete(String key) {
        write(key, () -> {
            objects.remove(key);
            deletions++;
            deletedPacks += packs.packs.remove(packIds.get(key)) == null ? 0 : 1;
        });
    }

    @Override
    public List<String> warnings() {
        return List.of();
    }

    @Override
    public void close() {
        activities.close();
    }

    /** Sometimes lets others act before a request. Those that races depend on wait more often. */
    void delay(boolean isContended) {
        if (random.nextInt(isContended ? 4 : 24) == 0) {
            activities.pause(random.nextInt(random.nextInt(4) == 0 ? 200 : 20));
        }
    }

    private void read(String key) {
        delay(key.endsWith("/locks"));
        if (fails()) {
            throw failure();
        }
    }

    private void write(String key, Runnable effect) {
        delay(key.endsWith(".json"));
        if (!fails()) {
            effect.run();
            return;
        }
        int outcome = random.nextInt(3);
        if (outcome == 0) {
            effect.run();
        } else if (outcome == 1) {
            lateWrites.add(effect);
        }
        throw failure();
    }

    private boolean fails() {
        boolean fails = outageRequests > 0 || random.nextInt(1_000) < failingPerMille;
        outageRequests = Math.max(0, outageRequests - 1);
        failedRequests += fails ? 1 : 0;
        return fails;
    }

    private static ObjectStoreException failure() {
        return new ObjectStoreException(ObjectStoreException.Kind.UNAVAILABLE, "The request has failed");
    }
}
