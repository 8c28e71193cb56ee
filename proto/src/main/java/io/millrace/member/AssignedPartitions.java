package io.millrace.member;

import com.google.protobuf.ByteString;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * The partitions that a member owns, from the messages of its coordinator and its own releases. Only the coordinator or
 * a fence can revoke a partition. Late and duplicate messages have no effect, because the epochs identify them. It uses
 * no threads or connections; for one thread at a time.
 */
final class AssignedPartitions {
    private record Key(ByteString topicId, int partition) {
        static Key of(AssignedPartition assigned) {
            return new Key(assigned.topicId(), assigned.partition().partition());
        }
    }

    private final Map<Key, AssignedPartition> owned = new LinkedHashMap<>();

    /** The epochs under which partitions were released or lost; they are never accepted again. */
    private final Map<Key, Long> past = new HashMap<>();

    /**
     * Processes the response to a Hello, which contained all owned partitions. Partitions that are missing in the
     * response are lost. Earlier revocations are cancelled.
     */
    void welcome(Collection<AssignedPartition> still) {
        Map<Key, AssignedPartition> confirmed =
                still.stream().collect(Collectors.toMap(Key::of, each -> each, (a, b) -> b));
        for (AssignedPartition each : List.copyOf(owned.values())) {
            AssignedPartition known = confirmed.get(Key.of(each));
            if (known != null && known.isSameAs(each)) {
                owned.put(Key.of(each), each.revoked(false));
            } else {
                end(each);
            }
        }
    }

    void assign(Collection<AssignedPartition> given) {
        for (AssignedPartition each : given) {
            AssignedPartition present = owned.get(Key.of(each));
            long before = Math.max(past.getOrDefault(Key.of(each), -1L), present == null ? -1 : present.epoch() - 1);
            if (each.epoch() > before) {
                owned.put(Key.of(each), each.revoked(false));
            }
        }
    }

    void revoke(Collection<AssignedPartition> taken) {
        for (AssignedPartition each : taken) {
            owned.computeIfPresent(
                    Key.of(each), (key, present) -> present.isSameAs(each) ? present.revoked(true) : present);
        }
    }

    /** Removes a partition that was released or fenced. Returns false if the member did not own it any more. */
    boolean end(AssignedPartition assigned) {
        AssignedPartition present = owned.get(Key.of(assigned));
        if (present == null || !present.isSameAs(assigned)) {
            return false;
        }
        owned.remove(Key.of(assigned));
        past.merge(Key.of(assigned), assigned.epoch(), Math::max);
        return true;
    }

    /** Removes all partitions, because the membership has ended. */
    void clear() {
        List.copyOf(owned.values()).forEach(this::end);
    }

    List<AssignedPartition> all() {
        return List.copyOf(owned.values());
    }
}
