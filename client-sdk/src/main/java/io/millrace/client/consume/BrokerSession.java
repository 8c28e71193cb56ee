package io.millrace.client.consume;

import io.millrace.member.PartitionId;
import io.millrace.v1.FetchPart;
import io.millrace.v1.FetchRequest;
import io.millrace.v1.FetchSessionStep;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.function.Function;

/**
 * What a broker remembers of the partitions that wait for records, so that a request carries only the changes. A broker
 * that keeps no session answers each opening request as a full one. Guarded by the lock of its {@link FetchSession}.
 */
final class BrokerSession {
    private final Map<PartitionId, Member> members = new HashMap<>();
    private boolean isOpen;
    private boolean isInFlight;
    private boolean isWaitEnded;
    private int nextSlot;
    private long requests;

    private static final class Member {
        private final FetchLane.Part part;
        private final FetchPart sent;
        private long lastRequest;

        private Member(FetchLane.Part part, FetchPart sent) {
            this.part = part;
            this.sent = sent;
        }
    }

    boolean isOpen() {
        return isOpen;
    }

    boolean isInFlight() {
        return isInFlight;
    }

    /** Returns true once for each request in flight: its wait has not been ended yet. */
    boolean endWait() {
        boolean isFirst = !isWaitEnded;
        isWaitEnded = true;
        return isFirst;
    }

    /** Adds to a request what gives the session exactly these partitions, and returns them with their slots. */
    List<FetchLane.Part> fill(
            FetchRequest.Builder request,
            List<PartitionFetch> partitions,
            Function<PartitionFetch, FetchPart.Builder> parts) {
        if (!isOpen || nextSlot > Integer.MAX_VALUE - partitions.size()) {
            members.clear();
            nextSlot = 0;
        }
        request.setSession(members.isEmpty() ? FetchSessionStep.SESSION_OPEN : FetchSessionStep.SESSION_UPDATE);
        requests++;
        List<FetchLane.Part> asked = new ArrayList<>(partitions.size());
        for (PartitionFetch each : partitions) {
            Member member = update(request, each, parts);
            member.lastRequest = requests;
            asked.add(member.part);
        }
        for (Iterator<Member> all = members.values().iterator(); members.size() > partitions.size(); ) {
            Member member = all.next();
            if (member.lastRequest != requests) {
                request.addForgotten(member.sent);
                all.remove();
            }
        }
        isInFlight = true;
        isWaitEnded = false;
        return asked;
    }

    private Member update(
            FetchRequest.Builder request, PartitionFetch partition, Function<PartitionFetch, FetchPart.Builder> parts) {
        Member known = members.get(partition.id());
        boolean continues =
                known != null && known.part.partition().equals(partition) && known.part.life() == partition.life();
        if (known != null && continues && known.sent.getOffset() == partition.fetchOffset()) {
            return known;
        }
        int slot = known != null && continues ? known.part.slot() : nextSlot++;
        Member member = new Member(
                new FetchLane.Part(partition, partition.life(), slot),
                parts.apply(partition).setSlot(slot).build());
        if (known != null && !known.sent.getTopicId().equals(member.sent.getTopicId())) {
            request.addForgotten(known.sent);
        }
        request.addParts(member.sent);
        members.put(partition.id(), member);
        return member;
    }

    /** Called when the request has a response, or is lost. */
    void answered(boolean continues) {
        isInFlight = false;
        isOpen = continues;
    }
}
