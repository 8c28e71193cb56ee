package io.millrace.kafka.group.state;

import static io.millrace.kafka.fault.KafkaError.FENCED_INSTANCE_ID;
import static io.millrace.kafka.fault.KafkaError.FENCED_MEMBER_EPOCH;
import static io.millrace.kafka.fault.KafkaError.GROUP_MAX_SIZE_REACHED;
import static io.millrace.kafka.fault.KafkaError.ILLEGAL_GENERATION;
import static io.millrace.kafka.fault.KafkaError.NONE;
import static io.millrace.kafka.fault.KafkaError.STALE_MEMBER_EPOCH;
import static io.millrace.kafka.fault.KafkaError.UNKNOWN_MEMBER_ID;
import static io.millrace.kafka.fault.KafkaError.UNRELEASED_INSTANCE_ID;

import com.google.common.collect.Sets;
import com.google.protobuf.ByteString;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.group.state.ConsumerMember.Subscription;
import io.millrace.kafka.group.state.ConsumerRoster.Entry;
import io.millrace.replication.state.PartitionId;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.Predicate;
import java.util.function.ToLongFunction;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A group of Kafka's consumer protocol (KIP-848). Its owner computes a {@link Target}, and each member moves towards it
 * with its own heartbeats: it first releases the partitions that it loses, and then receives those that others have
 * released. So a partition never has two holders, and partitions that do not move are read without a pause.
 *
 * <p>{@link ClassicMemberAdapter} serves members that use the classic protocol. A share group (KIP-932) has no
 * such members, and its partitions have many holders. Not thread safe.
 */
public final class ConsumerGroup implements KafkaGroup {
    public static final int SESSION_MILLIS = 45_000;
    public static final int HEARTBEAT_MILLIS = 3_000;

    /** The heartbeat interval of a member that waits for a target or for a partition. */
    private static final int WAITING_HEARTBEAT_MILLIS = 200;

    /** The maximum time for which late acks delay a release, in case the member never takes its partitions. */
    private static final long LATE_ACK_NANOS = TimeUnit.SECONDS.toNanos(5);

    private final int maxMembers;
    private final ConsumerRoster members = new ConsumerRoster();
    private final PendingResponses responses;
    private final boolean isShare;
    private int sessionMillis = SESSION_MILLIS;
    private int heartbeatMillis = HEARTBEAT_MILLIS;
    private int groupEpoch;
    private int targetEpoch;

    /** The highest owner epoch under which an operator has reset a position. */
    private int resetEpoch;

    /** Resumes from the stored state. Each member has one session timeout to send a heartbeat. */
    public ConsumerGroup(ConsumerSnapshot stored, int maxMembers, long now) {
        this.maxMembers = maxMembers;
        this.isShare = stored.isShare();
        this.responses = new PendingResponses(stored.generation());
        this.groupEpoch = stored.groupEpoch();
        this.targetEpoch = stored.targetEpoch();
        for (ConsumerMember one : stored.members()) {
            Entry entry = members.add(one, now);
            if (!one.holding().revoking().isEmpty()) {
                entry.startDeadline(now);
            }
        }
    }

    @Override
    public State state() {
        if (members.size() == 0) {
            return State.EMPTY;
        }
        if (needsTarget()) {
            return State.ASSIGNING;
        }
        return members.all().stream().allMatch(this::isReconciled) ? State.STABLE : State.RECONCILING;
    }

    @Override
    public boolean isShare() {
        return isShare;
    }

    /** Sets the session timeout and the heartbeat interval, which apply to each member from its next heartbeat on. */
    public void configure(int session, int heartbeat) {
        sessionMillis = session;
        heartbeatMillis = Math.min(heartbeat, session / 2);
    }

    private boolean isReconciled(Entry entry) {
        return entry.hasTarget() && entry.member().holding().epoch() >= targetEpoch;
    }

    /** Whether members or subscriptions have changed since the target was computed. */
    public boolean needsTarget() {
        return groupEpoch > targetEpoch;
    }

    public int targetEpoch() {
        return targetEpoch;
    }

    /** Returns a stored generation: the next coordinator could give an unstored one to a later state. */
    @Override
    public int generation() {
        return Math.max(resetEpoch, responses.storedGeneration());
    }

    @Override
    public ConsumerSnapshot snapshot() {
        return new ConsumerSnapshot(
                responses.generation(),
                groupEpoch,
                targetEpoch,
                members.all().stream().map(Entry::member).toList(),
                isShare);
    }

    /** Returns the state in which a classic group continues this one, which must be idle. */
    public Snapshot asClassic() {
        return new Snapshot(Math.max(generation(), groupEpoch), ConsumerProtocol.TYPE, "", "", List.of());
    }

    /** Returns a member of the consumer protocol; null: the id is unknown, or that of a classic member. */
    public @Nullable ConsumerMember member(String id) {
        Entry entry = members.find(id, "");
        return entry == null || entry.member().isClassic() ? null : entry.member();
    }

    @Override
    public Map<String, Long> heard(long now) {
        return members.all().stream()
                .collect(Collectors.toMap(one -> one.member().id(), one -> now - one.lastRequest));
    }

    @Override
    public boolean isIdle() {
        return members.size() == 0 && responses.isStored();
    }

    @Override
    public long heapBytes() {
        return members.heapBytes();
    }

    /** Returns by how many bytes a heartbeat would increase {@link #heapBytes}. */
    public long growth(ConsumerHeartbeat beat) {
        Entry known = members.find(beat.id(), beat.instance());
        return beat.epoch() < 0 ? 0 : growth(known, updated(known, beat), ConsumerMember::heapBytes);
    }

    /** Returns by how many bytes a target would increase {@link #heapBytes}. */
    public long growth(Target target) {
        return growth(target, ConsumerMember::heapBytes);
    }

    @Override
    public long growth(Join join) {
        return classic().growth(join);
    }

    @Override
    public long growth(String id, Map<String, ByteString> assignments) {
        return 0; // no member is the leader, so assignments are ignored
    }

    private long growth(Target target, ToLongFunction<ConsumerMember> size) {
        return members.all().stream()
                .mapToLong(one -> growth(one, one.member().with(target.of(one.member())), size))
                .sum();
    }

    static long growth(@Nullable Entry known, ConsumerMember next, ToLongFunction<ConsumerMember> size) {
        if (known == null) {
            return size.applyAsLong(next);
        }
        return next.equals(known.member()) ? 0 : size.applyAsLong(next) - size.applyAsLong(known.member());
    }

    /** Whether the group can be stored with this target. */
    public boolean fits(Target target) {
        return fits(growth(target, ConsumerMember::storedBytes));
    }

    boolean fits(@Nullable Entry known, ConsumerMember next) {
        return (known != null || members.size() < maxMembers) && fits(growth(known, next, ConsumerMember::storedBytes));
    }

    private boolean fits(long growthBytes) {
        return growthBytes <= 0 || members.storedBytes() + growthBytes <= Snapshot.MAX_BYTES;
    }

    @Override
    public long wakeAt() {
        return members.all().stream().mapToLong(Entry::expiry).reduce(responses.retryAt(), Math::min);
    }

    /** Returns why a heartbeat is refused; 0: it is not. */
    public short error(ConsumerHeartbeat beat) {
        Entry known = members.find(beat.id(), beat.instance());
        short error = beat.epoch() == ConsumerHeartbeat.JOIN ? joinError(known, beat) : memberError(beat);
        return error != NONE || beat.epoch() < 0 || fits(known, updated(known, beat)) ? error : GROUP_MAX_SIZE_REACHED;
    }

    private short joinError(@Nullable Entry known, ConsumerHeartbeat beat) {
        Entry sameId = members.find(beat.id(), "");
        if (sameId != null) {
            return sameId == known ? NONE : FENCED_INSTANCE_ID;
        }
        // A static classic member stops without a leave.
        return known == null || known.member().isAway() || known.member().isClassic() ? NONE : UNRELEASED_INSTANCE_ID;
    }

    private short memberError(ConsumerHeartbeat beat) {
        short error = members.error(beat.id(), beat.instance());
        ConsumerMember member = member(beat.id());
        if (error != NONE || member == null) {
            return error != NONE ? error : UNKNOWN_MEMBER_ID;
        }
        return beat.epoch() < 0 || (!member.isAway() && member.holding().accepts(beat.epoch(), beat.owned()))
                ? NONE
                : FENCED_MEMBER_EPOCH;
    }

    /** @param request identifies the request in {@link Action.Reconciled} */
    public List<Action> heartbeat(long request, ConsumerHeartbeat beat, long now) {
        short error = error(beat);
        if (error != NONE) {
            return done(Action.Reconciled.failed(request, error), now);
        }
        Entry known = members.find(beat.id(), beat.instance());
        if (known != null && beat.epoch() < 0) {
            depart(known, beat.epoch() == ConsumerHeartbeat.LEAVE_TEMPORARILY, now);
            return done(new Action.Reconciled(request, NONE, beat.epoch(), 0, null), now);
        }
        Entry entry = put(known, updated(known, beat), now);
        OwnedPartitions before = entry.member().holding();
        // A member would not report the release of a partition that it has never received.
        boolean repeatsResponse = beat.epoch() != before.epoch() && beat.owned() == null;
        if (!isShare && members.isLateAck(entry, beat)) {
            entry.lateAckDeadline = Math.min(entry.lateAckDeadline, now + LATE_ACK_NANOS);
            repeatsResponse = now < entry.lateAckDeadline;
        }
        OwnedPartitions after = repeatsResponse ? before : reconcile(entry, beat.epoch(), beat::mayOwn, now);
        boolean isChanged = !after.assigned().equals(before.assigned());
        if (isChanged) {
            entry.lateAckDeadline = ConsumerRoster.NEVER;
        }
        if (isChanged || beat.owned() != null) {
            entry.isAcknowledged = beat.lists(after.assigned().keySet());
        }
        boolean sendsAssignment = beat.isFull() || isChanged || !entry.isAcknowledged;
        boolean isWaiting =
                needsTarget() || (!entry.hasTarget() && after.revoking().isEmpty());
        return done(
                new Action.Reconciled(
                        request,
                        NONE,
                        after.epoch(),
                        isWaiting ? WAITING_HEARTBEAT_MILLIS : heartbeatMillis,
                        sendsAssignment ? after.assigned().keySet() : null),
                now);
    }

    @Override
    public short heartbeat(String id, String instance, int ofGeneration, long now) {
        return classic().heartbeat(id, instance, ofGeneration, now);
    }

    private void depart(Entry entry, boolean willReturn, long now) {
        if (willReturn) {
            entry.lastRequest = now;
            entry.deadline = ConsumerRoster.NEVER;
            update(entry, entry.member().away());
        } else {
            remove(entry);
        }
    }

    private ConsumerMember updated(@Nullable Entry known, ConsumerHeartbeat beat) {
        ConsumerMember before = known == null ? null : known.member();
        return updated(known, beat.client(before, sessionMillis), beat.subscription(before));
    }

    /**
     * Returns a member as a request describes it. A new member starts with an unused epoch: clients keep their id when
     * they are removed and join again, and their earlier commits must not pass.
     */
    ConsumerMember updated(@Nullable Entry known, Snapshot.Member client, Subscription subscription) {
        return known == null
                ? new ConsumerMember(
                        client, subscription, Target.Share.NONE, OwnedPartitions.empty(groupEpoch + 1), false)
                : new ConsumerMember(
                        client,
                        subscription,
                        known.member().target(),
                        known.member().holding(),
                        false);
    }

    /** Adds or replaces a member, and renews its session. */
    Entry put(@Nullable Entry known, ConsumerMember member, long now) {
        if (known == null || !known.member().subscription().equals(member.subscription())) {
            raiseGroupEpoch();
        }
        Entry entry = known == null ? members.add(member, now) : known;
        update(entry, member);
        entry.lastRequest = now;
        return entry;
    }

    /** Moves a member one step towards its target. */
    OwnedPartitions reconcile(Entry entry, int ofEpoch, Predicate<NamedPartition> isOwned, long now) {
        OwnedPartitions next = step(entry, isOwned);
        if (next.epoch() != entry.member().holding().epoch()) {
            next = next.withPreviousEpoch(ofEpoch);
            entry.deadline = ConsumerRoster.NEVER;
        }
        update(entry, entry.member().with(next));
        if (next.revoking().isEmpty()) {
            entry.deadline = ConsumerRoster.NEVER;
        } else {
            entry.startDeadline(now);
        }
        return next;
    }

    /** Returns what a member would hold after {@link #reconcile}. */
    OwnedPartitions step(Entry entry, Predicate<NamedPartition> isOwned) {
        OwnedPartitions holding = entry.member().holding();
        if (isReconciled(entry)) {
            return holding;
        }
        Set<NamedPartition> wanted = entry.member().wanted();
        Set<NamedPartition> free = Sets.filter(wanted, one -> isShare || !members.isHeld(one));
        return holding.revoke(wanted, isOwned).assign(free, targetEpoch);
    }

    private void update(Entry entry, ConsumerMember member) {
        if (!member.equals(entry.member())) {
            members.update(entry, member);
            groupEpoch = Math.max(groupEpoch, member.holding().epoch());
            responses.changed(resetEpoch);
        }
    }

    private void remove(Entry entry) {
        members.remove(entry);
        raiseGroupEpoch();
        if (members.size() == 0) {
            targetEpoch = groupEpoch;
        }
    }

    private void raiseGroupEpoch() {
        groupEpoch++;
        responses.changed(resetEpoch);
    }

    /** Installs a target that {@link #fits}. If only the topics have changed, it gets a new epoch. */
    public List<Action> assign(Target target, long now) {
        if (target.epoch() > targetEpoch) {
            install(target, target.epoch());
        } else if (target.epoch() == groupEpoch
                && members.all().stream()
                        .map(Entry::member)
                        .anyMatch(one -> !one.target().equals(target.of(one)))) {
            raiseGroupEpoch();
            install(target, groupEpoch);
        }
        return done(null, now);
    }

    private void install(Target target, int epoch) {
        targetEpoch = epoch;
        responses.changed(resetEpoch);
        for (Entry one : members.all()) {
            ConsumerMember next = one.member().with(target.of(one.member()));
            update(one, next.isAway() ? next.away() : next);
        }
    }

    private ClassicMemberAdapter classic() {
        return new ClassicMemberAdapter(this, members);
    }

    @Override
    public List<Action> join(Join join, long now) {
        if (isShare) {
            return done(
                    Action.Joined.failed(
                            join.request(),
                            KafkaError.INCONSISTENT_GROUP_PROTOCOL,
                            join.member().id()),
                    now);
        }
        return done(classic().join(join, now), now);
    }

    @Override
    public List<Action> sync(
            long request,
            String id,
            String instance,
            int ofGeneration,
            String type,
            String name,
            Map<String, ByteString> assignments,
            long now) {
        return done(classic().sync(request, id, instance, ofGeneration, type, name, now), now);
    }

    @Override
    public short commit(String id, String instance, int ofGeneration, Collection<PartitionId> partitions, long now) {
        if (isShare) {
            return KafkaError.GROUP_ID_NOT_FOUND;
        }
        if (ofGeneration < 0 && members.size() == 0) {
            return NONE;
        }
        short error = members.error(id, instance);
        Entry entry = members.find(id, instance);
        if (error != NONE || entry == null || entry.member().holding().mayCommit(ofGeneration, partitions)) {
            return error;
        }
        return entry.member().isClassic() ? ILLEGAL_GENERATION : STALE_MEMBER_EPOCH;
    }

    /** Returns why a member may not read the group's positions; 0: it may. */
    public short fetchError(String id, int epoch) {
        Entry entry = members.find(id, "");
        if (entry == null) {
            return UNKNOWN_MEMBER_ID;
        }
        short stale = entry.member().isClassic() ? ILLEGAL_GENERATION : STALE_MEMBER_EPOCH;
        return entry.member().holding().epoch() == epoch ? NONE : stale;
    }

    @Override
    public short leave(String id, String instance, long now) {
        Entry entry = members.find(id, instance);
        if (entry == null || !(id.isEmpty() || entry.member().id().equals(id))) {
            return members.error(id, instance);
        }
        remove(entry);
        return NONE;
    }

    @Override
    public List<Action> stored(long number, short error, long now) {
        return responses.stored(number, error, now);
    }

    /** An epoch above the generation shows a reset that this coordinator has missed. */
    @Override
    public void raise(int epoch) {
        if (epoch > generation()) {
            removeAll(epoch);
        }
    }

    @Override
    public List<Action> reset(int epoch, long now) {
        removeAll(epoch);
        return done(null, now);
    }

    private void removeAll(int ownerEpoch) {
        resetEpoch = Math.max(resetEpoch, ownerEpoch);
        responses.changed(resetEpoch);
        members.all().forEach(this::remove);
    }

    @Override
    public List<Action> removeSilent(long silentNanos, long now) {
        members.all().stream()
                .filter(one -> now - one.lastRequest >= silentNanos)
                .forEach(this::remove);
        return tick(now);
    }

    @Override
    public List<Action> tick(long now) {
        members.all().stream().filter(one -> one.expiry() <= now).forEach(this::remove);
        return done(null, now);
    }

    private List<Action> done(Action.@Nullable Response response, long now) {
        return responses.flush(this::snapshot, response, now);
    }
}
