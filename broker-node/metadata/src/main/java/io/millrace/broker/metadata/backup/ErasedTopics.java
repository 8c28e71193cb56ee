package io.millrace.broker.metadata.backup;

import com.google.common.collect.Maps;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The topics whose erased records may still be in the object store. Immutable and pure. */
public record ErasedTopics(Map<UUID, Erasure> byTopic) {
    public static final ErasedTopics NONE = new ErasedTopics(Map.of());

    /** Represents all topics, once too many have erasures. */
    public static final UUID ALL_TOPICS = new UUID(0, 0);

    static final int MAX_TOPICS = 500;

    /**
     * The last erasure in a topic.
     *
     * @param backup packs up to this number may contain the erased records
     * @param cleanSince the first restore point that names none of these packs; 0: there is none yet
     */
    public record Erasure(long backup, long cleanSince) {
        public boolean isPending() {
            return cleanSince == 0;
        }
    }

    public ErasedTopics {
        byTopic = Map.copyOf(byTopic);
    }

    /** Returns the last erasure that may concern a topic; null: there is none. */
    public @Nullable Erasure of(UUID topic) {
        Erasure own = byTopic.get(topic);
        Erasure all = byTopic.get(ALL_TOPICS);
        return own == null || (all != null && all.backup() > own.backup()) ? all : own;
    }

    /** Returns the erasures whose records the newest restore point may still contain. */
    public Map<UUID, Erasure> pending() {
        return Map.copyOf(Maps.filterValues(byTopic, Erasure::isPending));
    }

    ErasedTopics erased(UUID topic, long backup) {
        Map<UUID, Erasure> next = new HashMap<>(byTopic);
        next.put(topic, new Erasure(backup, 0));
        return new ErasedTopics(next.size() > MAX_TOPICS ? Map.of(ALL_TOPICS, new Erasure(backup, 0)) : next);
    }

    /** Records that a restore point is clean of these topics' erasures, except those made since its backup began. */
    ErasedTopics cleaned(List<UUID> topics, long restorePoint) {
        Map<UUID, Erasure> next = new HashMap<>(byTopic);
        for (UUID topic : topics) {
            Erasure erasure = next.get(topic);
            if (erasure != null && erasure.isPending() && erasure.backup() < restorePoint) {
                next.put(topic, new Erasure(erasure.backup(), restorePoint));
            }
        }
        return new ErasedTopics(next);
    }

    /** Makes all erasures pending again, because a restore may use packs that were replaced for them. */
    ErasedTopics reopened() {
        return new ErasedTopics(Maps.transformValues(byTopic, erasure -> new Erasure(erasure.backup(), 0)));
    }

    /** Forgets the erasures whose records are in no restore point from this one on. */
    ErasedTopics collected(long restorePoint) {
        return new ErasedTopics(
                Maps.filterValues(byTopic, erasure -> erasure.isPending() || erasure.cleanSince() > restorePoint));
    }
}
