package io.millrace.tiered.model;

import static io.millrace.testing.Simulation.MILLIS;
import static io.millrace.testing.Simulation.SECONDS;

import io.millrace.objects.format.ManifestId;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.testing.Simulation;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * One broker's client of the object store. Any request can fail, or wait while other tasks run. A write that has failed
 * takes effect at once, later or never.
 */
final class ModelStore extends MemoryStore {
    static final String FAILURE = "The request has failed";

    /** Whether the store refuses the writes of backups until this broker deletes a dead pack. */
    boolean isFull;

    private final ModelWorld world;
    private final Simulation simulation;
    private final ModelCluster cluster;
    private final ModelBroker broker;
    private @Nullable Hold hold;
    private boolean hasListedLocksAfterTerm;

    /** Stops the first request that matches, such as {@code PUT locks}. */
    record Hold(Predicate<String> matches, CompletableFuture<Boolean> reached, CompletableFuture<Boolean> released) {}

    ModelStore(ModelCluster cluster, ModelBroker broker) {
        super(cluster.world.objects);
        this.world = cluster.world;
        this.simulation = world.simulation;
        this.cluster = cluster;
        this.broker = broker;
    }

    Hold hold(Predicate<String> matches) {
        hold = new Hold(matches, new CompletableFuture<>(), new CompletableFuture<>());
        return hold;
    }

    @Override
    public void put(String key, ByteBuffer bytes) {
        delay("PUT", key);
        if (isFull && !key.contains("/locks/") && !key.endsWith(".notice")) {
            throw new ObjectStoreException(ObjectStoreException.Kind.FULL, "The store is full");
        }
        boolean followsOther = broker.backupFollowsOther;
        write(() -> {
            ManifestId point = key.contains("/manifests/")
                    ? ManifestId.parse(key.substring(key.lastIndexOf('/') + 1, key.lastIndexOf('.')))
                            .orElseThrow()
                    : null;
            Repository repository = new Repository(world.objects, key.substring(0, key.indexOf('/')));
            if (point == null || cluster.rivalry.admits(repository, point, followsOther)) {
                super.put(key, bytes);
                if (point != null && key.endsWith(".json") && cluster.repositories.isCurrent(repository)) {
                    world.history.arrived(cluster, repository, point);
                }
            }
        });
    }

    @Override
    public byte[] get(String key, int maxBytes) {
        read("GET", key);
        return super.get(key, maxBytes);
    }

    @Override
    public OptionalLong head(String key) {
        read("HEAD", key);
        return super.head(key);
    }

    @Override
    public List<Entry> page(String folder, String after) {
        read("LIST", folder);
        if (folder.endsWith("/locks") && broker.cleanupThread.isCurrent()) {
            if (!cluster.rivalry.mayCollect()) {
                throw failure();
            }
            hasListedLocksAfterTerm = cluster.leader() != broker;
        }
        return super.page(folder, after);
    }

    @Override
    public void delete(String key) {
        delay("DELETE", key);
        boolean isPack = key.endsWith(".pack");
        simulation.check(!(isPack && hasListedLocksAfterTerm), Invariant.DEPOSED, key);
        if (isPack && broker.isFreeing && isCalledBy("DeadPacks")) {
            world.history.abandon(key);
            world.freedBytes += super.head(key).orElse(0);
            isFull = false;
        }
        write(() -> {
            world.deletedPacks += isPack && has(key) ? 1 : 0;
            super.delete(key);
            world.checkSoon();
        });
    }

    /** Sometimes lets others act before a request. Those that races depend on wait more often. */
    private void delay(String method, String key) {
        String request = method + " " + key.split("/")[1];
        boolean isContended = switch (request) {
            case "LIST locks", "PUT locks", "DELETE locks", "PUT manifests", "DELETE manifests", "PUT packs" -> true;
            default -> false;
        };
        Hold held = hold;
        if (held != null && held.matches().test(request)) {
            hold = null;
            held.reached().complete(true);
            cluster.tasks().await(held.released());
        } else if (world.hasFaults() && simulation.chance(isContended ? 20 : 2) && !holdsSharedMonitor()) {
            cluster.tasks().pause(simulation.between(1, simulation.chance(20) ? 15 * SECONDS : 100 * MILLIS));
        }
        simulation.log(broker, method, key);
    }

    /** The threads of backups and cleanups both enter this monitor, and a simulated task must not wait in it. */
    private static boolean holdsSharedMonitor() {
        return isCalledBy("DependencyCheck");
    }

    private static boolean isCalledBy(String type) {
        return StackWalker.getInstance()
                .walk(frames -> frames.anyMatch(frame -> frame.getClassName().endsWith(type)));
    }

    private void read(String method, String key) {
        delay(method, key);
        if (world.requestFails()) {
            throw failure();
        }
    }

    private void write(Runnable effect) {
        if (!world.requestFails()) {
            effect.run();
            return;
        }
        int outcome = simulation.below(3);
        if (outcome == 0) {
            effect.run();
        } else if (outcome == 1) {
            simulation.after(simulation.between(1, 30 * SECONDS), effect);
        }
        throw failure();
    }

    private ObjectStoreException failure() {
        simulation.log(broker, FAILURE);
        return new ObjectStoreException(ObjectStoreException.Kind.UNAVAILABLE, FAILURE);
    }
}
