package io.millrace.tiered.read;

import io.millrace.error.Fault;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.protocol.Faults;
import io.millrace.replication.extent.ExtentReader;
import io.millrace.replication.extent.ExtentReader.Damage;
import io.millrace.storage.PackId;
import io.millrace.storage.index.ExtentRow;
import io.millrace.tiered.repository.PackState;
import io.millrace.tiered.repository.Repositories;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import java.util.function.IntFunction;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Finds the blocks that rows name in the object store. Thread safe. Calls block, and throw if the store cannot be read;
 * a missing or damaged pack is a result.
 *
 * @param repositories by their number in the cluster
 * @param doubt returns why the store may lack objects that are not lost; null: there is no such reason
 */
public record StoredBlocks(IntFunction<Repository> repositories, Supplier<@Nullable Fault> doubt) {
    /** While the brokers change to another URL, its objects may not have been copied yet. */
    public static StoredBlocks of(Repositories repositories) {
        return new StoredBlocks(
                repositories::get,
                () -> repositories.disagreement(repositories.image().get()));
    }

    /**
     * What the store has of a block.
     *
     * @param bytes null: the pack is missing or too short
     * @param damage the first unreadable range; null: the block is sound
     */
    record Content(@Nullable ByteBuffer bytes, @Nullable Damage damage) {}

    /** Reads and verifies a block. Damage counts only if a second read confirms it. */
    Content read(ExtentRow block) {
        Content first = readOnce(block);
        return first.damage() == null ? first : readOnce(block);
    }

    /**
     * Reads blocks of one pack with one request, and verifies each. Throws if the pack is missing or too short.
     *
     * @param blocks sorted by their position
     */
    List<Content> readRange(List<ExtentRow> blocks) {
        PackId pack = blocks.get(0).location().pack();
        int start = blocks.get(0).location().position();
        int length = rangeBytes(blocks);
        ByteBuffer range = ByteBuffer.wrap(repository(pack).readPack(Repositories.objectId(pack), start, length));
        List<Content> contents = new ArrayList<>();
        for (ExtentRow block : blocks) {
            ByteBuffer bytes = range.slice(block.location().position() - start, block.length());
            contents.add(new Content(bytes, ExtentReader.firstDamage(bytes, block)));
        }
        return contents;
    }

    /** Returns the size of the request of {@link #readRange}. */
    static int rangeBytes(List<ExtentRow> blocks) {
        return Math.toIntExact(PackState.neededSize(blocks.get(blocks.size() - 1))
                - blocks.get(0).location().position());
    }

    private Content readOnce(ExtentRow block) {
        try {
            return readRange(List.of(block)).get(0);
        } catch (ObjectStoreException e) {
            if (!e.isLoss()) {
                throw e;
            }
            Fault reason = doubt.get();
            if (reason != null) {
                throw Faults.unavailable(Repositories.RESOURCE, e.getMessage() + ". " + reason.message());
            }
            return new Content(null, lost(block, String.valueOf(e.getMessage())));
        }
    }

    /** Returns the size of a pack, or {@link PackState#NO_SIZE}. */
    long size(PackId pack) {
        return repository(pack).packSize(Repositories.objectId(pack)).orElse(PackState.NO_SIZE);
    }

    /** Returns why the index of a pack cannot be read; null: it can. */
    @Nullable
    String indexDamage(PackId pack) {
        try {
            repository(pack).packIndex(Repositories.objectId(pack));
            return null;
        } catch (ObjectStoreException e) {
            if (!e.isLoss()) {
                throw e;
            }
            return e.getMessage();
        }
    }

    String key(PackId pack) {
        return repository(pack).packKey(Repositories.objectId(pack));
    }

    static Damage lost(ExtentRow block, String reason) {
        return new Damage(block.baseOffset(), block.lastOffset() + 1, 0, reason);
    }

    private Repository repository(PackId pack) {
        return repositories.apply(pack.repository());
    }
}
