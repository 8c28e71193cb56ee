package io.millrace.tiered.model;

import static io.millrace.replication.tier.BlockInvariants.require;

import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.objects.format.ManifestId;
import io.millrace.objects.format.ObjectId;
import io.millrace.replication.extent.BlockSource;
import io.millrace.replication.tier.MemoryPacks;
import io.millrace.storage.PackId;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;

/** An object store whose requests can fail. A write that has failed takes effect at once, later or never. */
final class ModelStore {
    final MemoryPacks packs = new MemoryPacks();
    int failedRequests;

    private final Random random;
    private final int failingPercent;
    private final Map<Integer, Repository> repositories = new HashMap<>();
    private final List<Runnable> lateWrites = new ArrayList<>();

    /** The number of requests that the present outage still affects. */
    private int outageRequests;

    /** The checks of the model read blocks too, and must not fail. */
    private boolean isAttempting;

    /** The objects of a repository, apart from its packs. */
    static final class Repository {
        final Map<ManifestId, RestorePoint> manifests = new LinkedHashMap<>();
        final Set<ObjectId> locks = new HashSet<>();

        /** The highest restore point that any cluster has made its oldest. */
        long oldestKept;
    }

    record RestorePoint(ManifestId id, ModelCluster writer, Set<PackId> named) {}

    ModelStore(Random random) {
        this.random = random;
        this.failingPercent = random.nextInt(5);
    }

    Repository repository(int number) {
        return repositories.computeIfAbsent(number, any -> new Repository());
    }

    void beginOutage() {
        outageRequests = random.nextInt(10);
    }

    /** Runs work that uses the store. Returns false if a request has failed, or the metadata has refused a change. */
    boolean attempt(Runnable work) {
        isAttempting = true;
        try {
            work.run();
            return true;
        } catch (FaultException e) {
            ErrorCode code = e.fault().code();
            require("OUTAGE", code == ErrorCode.SHARD_UNAVAILABLE || code == ErrorCode.FENCED, e.fault());
            return false;
        } finally {
            isAttempting = false;
        }
    }

    /** Returns the source for one read of a block. */
    BlockSource blocks() {
        return isAttempting && fails() ? BlockSource.NONE : packs;
    }

    /** A GET, HEAD or LIST. */
    void read() {
        if (fails()) {
            throw failure();
        }
    }

    /** A PUT or DELETE. */
    void write(Runnable effect) {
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

    void completeLateWrite() {
        if (!lateWrites.isEmpty()) {
            lateWrites.remove(random.nextInt(lateWrites.size())).run();
        }
    }

    void requireStored(String invariant, Collection<PackId> named) {
        named.forEach(pack -> require(invariant, packs.packs.containsKey(pack), pack));
    }

    private boolean fails() {
        boolean fails = outageRequests > 0 || random.nextInt(100) < failingPercent;
        outageRequests = Math.max(0, outageRequests - 1);
        failedRequests += fails ? 1 : 0;
        return fails;
    }

    private static FaultException failure() {
        return Faults.unavailable("object-store", "The request has failed.");
    }
}
