package io.millrace.kafka.group.state;

import com.google.protobuf.ByteString;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * The replicated state of a classic group. The next coordinator resumes from it, and no member has to join again.
 *
 * @param protocolType such as {@code consumer}; empty: the group never had members
 * @param protocol name of the chosen protocol; empty: the group has no members
 * @param leader id of the member that assigns the partitions; empty: the group has no members
 */
public record Snapshot(int generation, String protocolType, String protocol, String leader, List<Member> members)
        implements StoredGroup {
    /** Maximum size of the stored form. */
    public static final int MAX_BYTES = 8 << 20;

    public Snapshot {
        members = List.copyOf(members);
    }

    /** Returns the state of a group without members. */
    public static Snapshot empty(int generation) {
        return new Snapshot(generation, "", "", "", List.of());
    }

    @Override
    public @Nullable Set<String> subscribed(Set<String> topics) {
        if (!members.isEmpty() && !protocolType.equals(ConsumerProtocol.TYPE)) {
            return null;
        }
        Set<String> subscribed = new HashSet<>();
        members.forEach(one -> subscribed.addAll(ConsumerProtocol.subscribed(one.metadata(protocol), topics)));
        return subscribed;
    }

    /**
     * A member.
     *
     * @param instance the fixed name of a static member; empty: the member is dynamic
     * @param protocols in the order of the member's preference
     * @param assignment opaque
     */
    public record Member(
            String id,
            String instance,
            String clientId,
            String host,
            int sessionMillis,
            int rebalanceMillis,
            List<Protocol> protocols,
            ByteString assignment) {
        public Member {
            protocols = List.copyOf(protocols);
        }

        Member withId(String newId) {
            return new Member(newId, instance, clientId, host, sessionMillis, rebalanceMillis, protocols, assignment);
        }

        Member withAssignment(ByteString bytes) {
            return new Member(id, instance, clientId, host, sessionMillis, rebalanceMillis, protocols, bytes);
        }

        /** Returns the member with the name of one protocol, and without opaque data. */
        Member withOnly(String protocol) {
            List<Protocol> only = List.of(new Protocol(protocol, ByteString.EMPTY));
            return new Member(id, instance, clientId, host, sessionMillis, rebalanceMillis, only, ByteString.EMPTY);
        }

        /** Returns the metadata for a protocol; empty: the member does not support it. */
        public ByteString metadata(String protocol) {
            for (Protocol one : protocols) {
                if (one.name().equals(protocol)) {
                    return one.metadata();
                }
            }
            return ByteString.EMPTY;
        }

        /** Returns an estimate of the heap that the member occupies. */
        public long heapBytes() {
            long texts = (long) id.length() + instance.length() + clientId.length() + host.length();
            long bytes = 512 + 2 * texts + assignment.size();
            for (Protocol one : protocols) {
                bytes += 192 + 2L * one.name().length() + one.metadata().size();
            }
            return bytes;
        }

        Stream<String> protocolNames() {
            return protocols.stream().map(Protocol::name).distinct();
        }
    }

    /** A protocol that a member supports, with its opaque subscription. */
    public record Protocol(String name, ByteString metadata) {}
}
