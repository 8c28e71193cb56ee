package io.millrace.broker.group.state;

import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/** The members of a group, by id and by their streams. Owned by {@link GroupState}. */
final class Sessions {
    private final Map<UUID, Session> byId = new TreeMap<>();
    private final Map<Long, Session> byStream = new HashMap<>();
    private long heapBytes;

    void add(Session session) {
        heapBytes += heapBytes(session) - heapBytes(byId.put(session.id, session));
        if (!session.isAway()) {
            byStream.put(session.stream, session);
        }
    }

    void remove(Session session) {
        heapBytes -= heapBytes(byId.remove(session.id));
        byStream.remove(session.stream);
    }

    private static long heapBytes(@Nullable Session session) {
        return session == null ? 0 : session.facts.heapBytes();
    }

    long heapBytes() {
        return heapBytes;
    }

    /** Removes the member's stream, whose events are then ignored; the member stays in the group. */
    void leaveStream(Session session) {
        byStream.remove(session.stream);
        session.stream = Session.AWAY;
    }

    @Nullable
    Session get(UUID member) {
        return byId.get(member);
    }

    /** Returns the member of a stream; null: the stream has ended. */
    @Nullable
    Session on(long stream) {
        return byStream.get(stream);
    }

    /** Returns the member if it is connected; null: it is disconnected, or no member. */
    @Nullable
    Session connected(@Nullable UUID member) {
        Session session = member == null ? null : byId.get(member);
        return session == null || session.isAway() ? null : session;
    }

    /** Returns a copy of the members, so that callers may remove members while they iterate. */
    List<Session> all() {
        return List.copyOf(byId.values());
    }

    Collection<Session> connected() {
        return byStream.values();
    }

    /** Whether some connected member wants partitions to be assigned by lag. */
    boolean isByLag() {
        return connected().stream().anyMatch(session -> session.facts.byLag());
    }

    boolean isEmpty() {
        return byId.isEmpty();
    }

    /** Returns the names of the topics that the members read. */
    Set<String> topics() {
        Set<String> topics = new HashSet<>();
        byId.values().forEach(session -> topics.addAll(session.facts.topics()));
        return topics;
    }
}
