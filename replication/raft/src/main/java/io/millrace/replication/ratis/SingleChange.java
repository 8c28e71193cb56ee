package io.millrace.replication.ratis;

import io.millrace.replication.RaftVoter;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Changes the members of a shard one at a time. Pure. A majority of the members before a change and a majority after it
 * then have a common member, even if the change was interrupted.
 *
 * <p>A joint configuration alone does not ensure this. A new leader of Ratis 3.3.1 begins its term with the newer part
 * of the last configuration in its log, even if no majority has the joint configuration.
 */
final class SingleChange {
    private SingleChange() {}

    /**
     * Returns the first intermediate configuration, which adds or removes one member; {@code to} if both have the same
     * members. Members are added before others are removed.
     */
    static List<RaftVoter> first(List<RaftVoter> from, List<RaftVoter> to) {
        Map<String, RaftVoter> wanted = new LinkedHashMap<>();
        to.forEach(voter -> wanted.put(voter.peerId(), voter));
        List<RaftVoter> next = new ArrayList<>();
        // A member that stays may have a new address.
        from.forEach(voter -> next.add(wanted.getOrDefault(voter.peerId(), voter)));
        for (RaftVoter voter : wanted.values()) {
            if (!next.contains(voter)) {
                next.add(voter);
                return next;
            }
        }
        for (RaftVoter voter : next) {
            if (!wanted.containsKey(voter.peerId())) {
                next.remove(voter);
                return next;
            }
        }
        return to;
    }
}
