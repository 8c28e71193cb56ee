package io.millrace.broker.group.state;

import io.millrace.broker.group.state.Assignment.Member;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.UUID;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Keeps the members of a group sorted by their loads while an assignment is computed, so that finding the largest load,
 * or the smallest among the readers of a topic, takes logarithmic time. Not thread safe.
 */
final class Loads {
    static final Comparator<Load> SMALLEST_FIRST =
            Comparator.<Load>comparingDouble(load -> load.weight).thenComparingInt(load -> load.number);

    private final Map<UUID, Load> members = new HashMap<>();
    private final Map<UUID, Audience> topics = new HashMap<>();
    private final TreeSet<Load> unsettled =
            new TreeSet<>(Comparator.<Load>comparingDouble(load -> -load.weight).thenComparingInt(load -> load.number));

    /** A member, and the weight of the partitions that it is to own. */
    static final class Load {
        private final Member member;
        private final int number;
        private final List<Audience> audiences = new ArrayList<>();
        private double weight;

        private Load(Member member, int number) {
            this.member = member;
            this.number = number;
        }

        Member member() {
            return member;
        }

        double weight() {
            return weight;
        }
    }

    /** The readers of a topic. Topics with the same readers share one, so most groups have only one. */
    static final class Audience {
        private final TreeSet<Load> all = new TreeSet<>(SMALLEST_FIRST);
        private final Map<String, NavigableSet<Load>> racks = new HashMap<>();

        /** Returns the readers, the smallest load first. */
        NavigableSet<Load> readers() {
            return all;
        }

        /** Returns the readers in a rack in the same order. The empty name is that of no rack. */
        NavigableSet<Load> readersIn(String rack) {
            return racks.getOrDefault(rack, Collections.emptyNavigableSet());
        }

        private void add(Load load) {
            all.add(load);
            if (!load.member.rack().isEmpty()) {
                racks.computeIfAbsent(load.member.rack(), any -> new TreeSet<>(SMALLEST_FIRST))
                        .add(load);
            }
        }

        private void remove(Load load) {
            all.remove(load);
            if (!load.member.rack().isEmpty()) {
                readersIn(load.member.rack()).remove(load);
            }
        }
    }

    Loads(Collection<Member> all) {
        List<Load> loads = new ArrayList<>();
        Map<UUID, BitSet> readers = new HashMap<>();
        for (Member member :
                all.stream().sorted(Comparator.comparing(Member::id)).toList()) {
            Load load = new Load(member, loads.size());
            loads.add(load);
            members.put(member.id(), load);
            member.topics()
                    .forEach(topic ->
                            readers.computeIfAbsent(topic, any -> new BitSet()).set(load.number));
        }
        unsettled.addAll(loads);
        Map<BitSet, Audience> audiences = new HashMap<>();
        new TreeMap<>(readers)
                .forEach((topic, numbers) ->
                        topics.put(topic, audiences.computeIfAbsent(numbers, any -> audience(numbers, loads))));
    }

    private static Audience audience(BitSet numbers, List<Load> loads) {
        Audience audience = new Audience();
        numbers.stream().mapToObj(loads::get).forEach(load -> {
            audience.add(load);
            load.audiences.add(audience);
        });
        return audience;
    }

    /** Returns the readers of a topic; null: it has none. */
    @Nullable
    Audience audience(UUID topic) {
        return topics.get(topic);
    }

    /** Returns the load of a member; null: there is no such member, or it does not read the topic. */
    @Nullable
    Load reader(@Nullable UUID member, UUID topic) {
        Load load = member == null ? null : members.get(member);
        return load != null && load.member.topics().contains(topic) ? load : null;
    }

    void add(Load load, double weight) {
        boolean isUnsettled = unsettled.remove(load);
        load.audiences.forEach(audience -> audience.remove(load));
        load.weight += weight;
        load.audiences.forEach(audience -> audience.add(load));
        if (isUnsettled) {
            unsettled.add(load);
        }
    }

    /** Relieves the largest load, again and again. A member that cannot be relieved is not tried again. */
    void balance(Predicate<Load> relieve) {
        while (!unsettled.isEmpty()) {
            Load largest = unsettled.first();
            if (!relieve.test(largest)) {
                unsettled.remove(largest);
            }
        }
    }
}
