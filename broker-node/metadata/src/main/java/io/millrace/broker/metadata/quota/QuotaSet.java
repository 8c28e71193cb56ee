package io.millrace.broker.metadata.quota;

import com.google.common.collect.ImmutableMap;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/** All quotas of a cluster. A change maps keys to their new limits; an empty value removes the quota. Immutable. */
public record QuotaSet(Map<QuotaKey, Long> limits) {
    public static final QuotaSet EMPTY = new QuotaSet(Map.of());

    public QuotaSet {
        limits = ImmutableMap.copyOf(limits);
    }

    public boolean isEmpty() {
        return limits.isEmpty();
    }

    /** Returns the entity's own limit, or else the default; null: it is unlimited. */
    public @Nullable Long limit(QuotaKey key) {
        Long own = limits.get(key);
        return own != null
                ? own
                : limits.get(new QuotaEntity(key.entity().type(), QuotaEntity.DEFAULT).key(key.kind()));
    }

    public QuotaSet with(Map<QuotaKey, OptionalLong> changes) {
        if (changes.isEmpty()) {
            return this;
        }
        Map<QuotaKey, Long> next = new HashMap<>(limits);
        changes.forEach((key, limit) -> limit.ifPresentOrElse(value -> next.put(key, value), () -> next.remove(key)));
        return new QuotaSet(next);
    }

    public QuotaSet without(Predicate<QuotaEntity> isRemoved) {
        return new QuotaSet(Maps.filterKeys(limits, key -> !isRemoved.test(key.entity())));
    }

    /** Returns the change that turns an earlier set into this one. */
    public Map<QuotaKey, OptionalLong> changesSince(QuotaSet before) {
        Map<QuotaKey, OptionalLong> changes = new HashMap<>();
        if (!equals(before)) {
            Sets.difference(before.limits.keySet(), limits.keySet())
                    .forEach(key -> changes.put(key, OptionalLong.empty()));
            Sets.difference(limits.entrySet(), before.limits.entrySet())
                    .forEach(set -> changes.put(set.getKey(), OptionalLong.of(set.getValue())));
        }
        return changes;
    }
}
