package io.millrace.it.faults.workload;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.stream.Collectors;

/** Compares what should have become of each confirmed message with what has. Other messages are ignored. Thread safe. */
final class FateLedger {
    enum Fate {
        /** A consumer acks it. */
        ACKED,
        /** It dies while its queue has a dead-letter exchange. */
        DEAD_LETTERED,
        /** It stays in its queue during a change of policy, and is consumed afterwards. */
        WAITING,
        /** It is still waiting when the user deletes its queue, or lets it expire. */
        DROPPED
    }

    private final Map<String, Fate> confirmed = new ConcurrentSkipListMap<>();
    private final Set<String> acked = ConcurrentHashMap.newKeySet();

    void confirmed(String message, Fate fate) {
        confirmed.put(message, fate);
    }

    /** To be called before the ack is sent, since its outcome is unknown. */
    void acked(String message) {
        acked.add(message);
    }

    List<String> violations(Set<String> deadLetters) {
        List<String> violations = new ArrayList<>();
        confirmed.forEach((message, fate) -> {
            if (deadLetters.contains(message) != (fate == Fate.DEAD_LETTERED)) {
                violations.add(message
                        + (fate == Fate.DEAD_LETTERED ? " has no dead letter" : " has a dead letter without a cause"));
            }
            if ((fate == Fate.ACKED || fate == Fate.WAITING) && !acked.contains(message)) {
                violations.add(message + " has left its queue without an ack");
            }
        });
        return violations;
    }

    Map<Fate, Long> counts() {
        return confirmed.values().stream()
                .collect(Collectors.groupingBy(fate -> fate, TreeMap::new, Collectors.counting()));
    }
}
