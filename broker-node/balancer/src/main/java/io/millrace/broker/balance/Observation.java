package io.millrace.broker.balance;

import com.google.common.collect.Maps;
import io.millrace.broker.placement.Capacity;
import java.util.Map;

/**
 * What the brokers have reported at about one moment.
 *
 * @param loads by shard; missing if it has no leader
 * @param obstacles why a shard cannot take part in a reassignment now, as a sentence
 * @param roomBytes for each broker that responds, how much its disk can take before it reaches the balancer's limit
 * @param copiedBytes by reassignment
 */
public record Observation(
        Map<Integer, Load> loads,
        Map<Integer, String> obstacles,
        Map<Integer, Long> roomBytes,
        Map<Long, Long> copiedBytes) {
    public Observation {
        loads = Map.copyOf(loads);
        obstacles = Map.copyOf(obstacles);
        roomBytes = Map.copyOf(roomBytes);
        copiedBytes = Map.copyOf(copiedBytes);
    }

    /** Returns the capacity in which the balancer's limit is that of the disks. */
    Capacity capacity() {
        return new Capacity(
                Maps.transformValues(roomBytes, room -> new Capacity.Disk(room, room)),
                Maps.transformValues(loads, Load::bytes));
    }

    Load total() {
        return loads.values().stream().reduce(Load.NONE, Load::plus);
    }

    Load load(int shard) {
        return loads.getOrDefault(shard, Load.NONE);
    }
}
