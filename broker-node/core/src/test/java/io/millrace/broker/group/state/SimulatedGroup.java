package io.millrace.broker.group.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.EntryContext;
import io.millrace.replication.state.EntryHeader;
import io.millrace.replication.state.Ownership;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.apply.Applier;
import io.millrace.replication.state.row.OwnershipRow;
import io.millrace.replication.state.row.ShardRow;
import io.millrace.storage.index.MemoryRows;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * A group with everything around it: members, the way between them and the coordinator, the home shard (its real state machine) and the partitions' shards. Whatever is sent arrives
 * later, in the order of its stream, or not at all. It checks as it goes that nobody is given what another still reads.
 */
final class SimulatedGroup {
    static final UUID GROUP = new UUID(3, 3);
    static final long SESSION_NANOS = 10_000_000_000L;

    final SplittableRandom random;
    final Map<UUID, SimulatedMember> members = new TreeMap<>();
    final Map<PartitionId, SimulatedMember.Shard> shards = new HashMap<>();
    private final MemoryRows home = new MemoryRows();
    private final Deque<GroupAction.Propose> proposals = new ArrayDeque<>();
    private final Map<Held, UUID> told = new HashMap<>();
    private final Map<Long, SimulatedMember> streams = new HashMap<>();
    private final Map<UUID, String> topics = new HashMap<>();
    private GroupState state;
    private long raftIndex;
    private long lastStream;
    private long wakeAt = Long.MAX_VALUE;

    /** When the coordinator sees the topics. */
    private long metadata = Long.MAX_VALUE;

    private int nextMember;
    long nanos = 1;
    int actions;

    SimulatedGroup(SplittableRandom random) {
        this.random = random;
        execute(new ShardCommand.CreateGroup("g", GROUP));
        state = new GroupState(List.of(), List.of(), SESSION_NANOS, nanos);
    }

    private CommandResult execute(ShardCommand<?> command) {
        raftIndex++;
        return Applier.apply(
                        new EntryContext(1, raftIndex, ShardRow.timeMicros(home)),
                        new EntryHeader(raftIndex, List.of(), List.of(command)),
                        null,
                        Applier.Payload.NONE,
                        home)
                .results()
                .get(0);
    }

    List<Ownership> committed() {
        return OwnershipRow.all(home, GROUP);
    }

    void open(int topic, int from, int to) {
        List<GroupEvent.OpenPartition> opened = new ArrayList<>();
        topics.put(AssignmentTest.topic(topic), "t" + topic);
        for (int number = from; number < to; number++) {
            PartitionId partition = new PartitionId(AssignmentTest.topic(topic), number);
            SimulatedMember.Shard shard = shards.computeIfAbsent(partition, id -> new SimulatedMember.Shard());
            opened.add(new GroupEvent.OpenPartition(partition, "t" + topic, shard.epoch));
        }
        tell(new GroupEvent.Opened(opened));
    }

    SimulatedMember join(Set<String> read) {
        UUID id = AssignmentTest.member(nextMember++);
        SimulatedMember member = new SimulatedMember(
                id,
                new MemberFacts(
                        "", "c", "h", "", read, SESSION_NANOS, random.nextInt(3) == 0 ? SESSION_NANOS / 5 : 0, false));
        members.put(id, member);
        connect(member);
        return member;
    }

    void connect(SimulatedMember member) {
        streams.put(++lastStream, member);
        member.connect(lastStream);
    }

    /** Its process is gone; the coordinator may hear of it. */
    void kill(SimulatedMember member) {
        members.remove(member.id);
        breakStream(member);
    }

    void breakStream(SimulatedMember member) {
        long stream = member.stream;
        member.disconnect();
        streams.remove(stream);
        if (stream != SimulatedMember.NO_STREAM && random.nextInt(4) > 0) {
            tell(new GroupEvent.Broken(stream));
        }
    }

    /** Another coordinator takes over, with nothing but what is committed; what the one before has proposed may still come before. */
    void changeCoordinator() {
        while (!proposals.isEmpty() && random.nextBoolean()) {
            commit(proposals.remove());
        }
        proposals.clear();
        members.values().forEach(SimulatedMember::disconnect);
        streams.clear();
        state = new GroupState(committed(), List.of(), SESSION_NANOS, nanos);
        metadata = random.nextBoolean() ? nanos : nanos + random.nextLong(SESSION_NANOS);
        showMetadata();
    }

    /** At a start the metadata comes before the groups, or after them. */
    private void showMetadata() {
        if (metadata <= nanos) {
            metadata = Long.MAX_VALUE;
            tell(new GroupEvent.Named(topics));
            Set<PartitionId> known = committed().stream()
                    .filter(one -> one.epoch() > 0)
                    .map(Ownership::partition)
                    .collect(Collectors.toSet());
            tell(new GroupEvent.Opened(shards.entrySet().stream()
                    .filter(one -> !known.contains(one.getKey()))
                    .map(one -> new GroupEvent.OpenPartition(
                            one.getKey(), topics.getOrDefault(one.getKey().topic(), ""), one.getValue().epoch))
                    .toList()));
        }
    }

    int count(int topic) {
        return (int) shards.keySet().stream()
                .filter(one -> one.topic().equals(AssignmentTest.topic(topic)))
                .count();
    }

    void reset(PartitionId partition) {
        SimulatedMember.Shard shard = shard(partition);
        shard.epoch++;
        shard.owner = new UUID(0, 0);
        tell(new GroupEvent.Reset(List.of(new Held(partition, shard.epoch))));
    }

    void pause(PartitionId partition, boolean paused) {
        assertThat(execute(new ShardCommand.PausePartitions(GROUP, List.of(partition), paused)))
                .isEqualTo(new ShardCommand.GroupChanged());
        tell(new GroupEvent.Paused(Set.of(partition), paused));
    }

    SimulatedMember.Shard shard(PartitionId partition) {
        SimulatedMember.Shard shard = shards.get(partition);
        if (shard == null) {
            throw new AssertionError("no partition " + partition);
        }
        return shard;
    }

    private CommandResult commit(GroupAction.Propose proposal) {
        return execute(new ShardCommand.SetOwners(GROUP, proposal.owners(), proposal.gone()));
    }

    /** The home shard decides the oldest proposal. */
    void decide(boolean isLost) {
        GroupAction.Propose proposal = proposals.poll();
        if (proposal == null) {
            return;
        }
        if (!isLost) {
            ShardCommand.OwnersSet set = (ShardCommand.OwnersSet) commit(proposal);
            tell(new GroupEvent.Decided(proposal.proposal(), set.standing()));
            return;
        }
        if (random.nextBoolean()) {
            commit(proposal);
        }
        tell(new GroupEvent.Lost(proposal.proposal()));
    }

    /** Lets something arrive, at the coordinator or at a member. */
    void carry(SimulatedMember member) {
        if (member.isFrozen) {
            return;
        }
        GroupEvent event =
                member.stream == SimulatedMember.NO_STREAM || random.nextBoolean() ? null : member.sent.poll();
        if (event != null) {
            tell(event);
            return;
        }
        GroupAction message = member.coming.poll();
        if (message != null) {
            member.receive(message);
            if (member.isOver) {
                members.remove(member.id);
            }
        }
    }

    void pass(long time) {
        nanos += time;
        for (SimulatedMember member : members.values()) {
            if (!member.isFrozen) {
                member.ping(nanos);
            }
        }
        showMetadata();
        if (wakeAt <= nanos) {
            wakeAt = Long.MAX_VALUE;
            tell(new GroupEvent.Tick());
        }
    }

    private void tell(GroupEvent event) {
        for (GroupAction action : state.on(event, nanos)) {
            if (!(action instanceof GroupAction.Pong) && !(action instanceof GroupAction.WakeAt)) {
                actions++;
            }
            if (action instanceof GroupAction.Propose proposal) {
                assertThat(proposals).as("one at a time").isEmpty();
                proposals.add(proposal);
            } else if (action instanceof GroupAction.WakeAt wake) {
                wakeAt = wake.nanos();
            } else {
                send(action);
            }
        }
    }

    private void send(GroupAction action) {
        long stream = action instanceof GroupAction.Welcome welcome
                ? welcome.stream()
                : action instanceof GroupAction.Assign assign
                        ? assign.stream()
                        : action instanceof GroupAction.Revoke revoke
                                ? revoke.stream()
                                : action instanceof GroupAction.Fence fence
                                        ? fence.stream()
                                        : action instanceof GroupAction.End end
                                                ? end.stream()
                                                : SimulatedMember.NO_STREAM;
        SimulatedMember member = streams.get(stream);
        if (member == null || member.stream != stream) {
            return;
        }
        if (action instanceof GroupAction.Assign assign) {
            assign.partitions().forEach(held -> checkGrant(held, member));
        }
        member.coming.add(action);
    }

    /** It is committed, nobody else ever heard of that epoch, and nobody reads it who is a member and whom the shard still lets in. */
    private void checkGrant(Held held, SimulatedMember to) {
        Ownership row = Objects.requireNonNull(OwnershipRow.get(home, GROUP, held.partition()));
        assertThat(row.epoch()).isEqualTo(held.epoch());
        assertThat(row.owner()).isEqualTo(to.id);
        assertThat(told.merge(held, to.id, (first, second) -> first)).isEqualTo(to.id);
        Set<UUID> known = state.view(nanos).members().stream()
                .map(GroupView.MemberView::id)
                .collect(Collectors.toSet());
        for (SimulatedMember other : members.values()) {
            Long epoch = other.holds.get(held.partition());
            // Who had its time to release it reads on until the next owner's claim.
            boolean mayLinger = other.facts.handoverNanos() > 0;
            if (other != to && epoch != null && known.contains(other.id) && !other.isComingBack() && !mayLinger) {
                assertThat(shard(held.partition()).epoch)
                        .as("%s is given to %s while %s reads it under %s", held, to.id, other.id, epoch)
                        .isGreaterThanOrEqualTo(epoch)
                        .satisfies(taken ->
                                assertThat(shard(held.partition()).owner).isNotEqualTo(other.id));
            }
        }
    }

    /** Who reads a partition and may commit. */
    Set<UUID> readers(PartitionId partition) {
        SimulatedMember.Shard shard = shard(partition);
        Set<UUID> readers = new HashSet<>();
        for (SimulatedMember member : members.values()) {
            Long epoch = member.holds.get(partition);
            if (epoch != null
                    && epoch == shard.epoch
                    && member.id.equals(shard.owner)
                    && member.claimed.contains(partition)) {
                readers.add(member.id);
            }
        }
        return readers;
    }

    /** Nothing is on its way, and nothing is to be done but to ping. */
    boolean isQuiet() {
        return proposals.isEmpty()
                && members.values().stream()
                        .allMatch(member -> member.coming.stream().allMatch(GroupAction.Pong.class::isInstance)
                                && member.sent.stream().allMatch(GroupEvent.Pinged.class::isInstance));
    }
}
