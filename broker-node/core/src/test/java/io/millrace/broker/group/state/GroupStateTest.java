package io.millrace.broker.group.state;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.ShardCommand;
import io.millrace.testing.Seeds;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.UUID;
import org.junit.jupiter.api.Test;

class GroupStateTest {
    private static final long MILLI = 1_000_000L;
    private static final Set<String> BOTH = Set.of("t0", "t1");

    /** Joins, leaves, crashes, frozen members, broken streams, lost proposals, changes of coordinator, new partitions, resets and pauses; then peace. */
    @Seeds(150)
    void givesEveryPartitionOneOwnerWhateverHappens(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        SimulatedGroup group = new SimulatedGroup(random);
        group.open(0, 0, random.nextInt(1, 8));
        Map<PartitionId, Long> epochs = new HashMap<>();
        Set<PartitionId> paused = new HashSet<>();
        for (int step = 0; step < 600; step++) {
            disturb(group, random, paused);
            run(group, random);
            for (var row : group.committed()) {
                assertThat(row.epoch()).isGreaterThanOrEqualTo(epochs.getOrDefault(row.partition(), 0L));
                epochs.put(row.partition(), row.epoch());
            }
            group.shards
                    .keySet()
                    .forEach(partition -> assertThat(group.readers(partition)).hasSizeLessThanOrEqualTo(1));
        }

        paused.forEach(partition -> group.pause(partition, false));
        group.members.values().forEach(member -> member.isFrozen = false);
        settle(group, random);
        if (group.members.isEmpty()) {
            group.join(BOTH);
            settle(group, random);
        }
        Map<UUID, Integer> sizes = new HashMap<>();
        group.members.keySet().forEach(id -> sizes.put(id, 0));
        for (PartitionId partition : group.shards.keySet()) {
            assertThat(group.readers(partition)).as("%s", partition).hasSize(1);
            group.readers(partition).forEach(reader -> sizes.merge(reader, 1, Integer::sum));
        }
        assertThat(sizes.values().stream().mapToInt(size -> size).max().orElse(0)
                        - sizes.values().stream().mapToInt(size -> size).min().orElse(0))
                .isLessThanOrEqualTo(1);
        int before = group.actions;
        settle(group, random);
        assertThat(group.actions).as("then nothing moves any more").isEqualTo(before);
    }

    private static void disturb(SimulatedGroup group, SplittableRandom random, Set<PartitionId> paused) {
        List<SimulatedMember> members = new ArrayList<>(group.members.values());
        SimulatedMember some = members.isEmpty() ? null : members.get(random.nextInt(members.size()));
        PartitionId partition = new PartitionId(AssignmentTest.topic(0), random.nextInt(group.count(0)));
        int what = random.nextInt(100);
        if (what < 4 && members.size() < 6) {
            group.join(BOTH);
        } else if (what == 5) {
            group.open(random.nextInt(2), 0, group.count(0) < 12 ? group.count(0) + 1 : 12);
        } else if (what == 6) {
            group.changeCoordinator();
        } else if (what == 7) {
            group.reset(partition);
        } else if (what == 8) {
            group.pause(partition, paused.add(partition));
            if (random.nextBoolean()) {
                paused.remove(partition);
                group.pause(partition, false);
            }
        } else if (some != null && what == 9) {
            group.kill(some);
        } else if (some != null && what == 10) {
            some.sent.add(new GroupEvent.Left(some.stream));
            some.holds.clear();
        } else if (some != null && what == 11) {
            group.breakStream(some);
        } else if (some != null && what == 12) {
            some.isFrozen = true;
        } else if (some != null && what < 16) {
            some.isFrozen = false;
        }
    }

    /** A little of everything that goes on by itself. */
    private static void run(SimulatedGroup group, SplittableRandom random) {
        for (SimulatedMember member : List.copyOf(group.members.values())) {
            if (member.isFrozen) {
                continue;
            }
            if (member.stream == SimulatedMember.NO_STREAM) {
                group.connect(member);
            }
            for (int i = 0; i < 4; i++) {
                group.carry(member);
            }
            for (PartitionId partition : List.copyOf(member.holds.keySet())) {
                if (random.nextInt(3) == 0) {
                    member.work(partition, group.shard(partition));
                }
            }
        }
        if (random.nextBoolean()) {
            group.decide(random.nextInt(6) == 0);
        }
        group.pass(random.nextLong(200 * MILLI));
    }

    /** Two sessions' time without trouble: enough for whoever was lost to be missed. */
    private static void settle(SimulatedGroup group, SplittableRandom random) {
        long end = group.nanos + 2 * SimulatedGroup.SESSION_NANOS;
        while (group.nanos < end || !group.isQuiet()) {
            assertThat(group.nanos).as("it comes to rest").isLessThan(end + SimulatedGroup.SESSION_NANOS);
            for (SimulatedMember member : List.copyOf(group.members.values())) {
                if (member.stream == SimulatedMember.NO_STREAM) {
                    group.connect(member);
                }
                for (int i = 0; i < 10; i++) {
                    group.carry(member);
                }
                List.copyOf(member.holds.keySet()).forEach(partition -> member.work(partition, group.shard(partition)));
            }
            group.decide(false);
            group.pass(random.nextLong(100 * MILLI));
        }
    }

    private static final PartitionId P0 = new PartitionId(AssignmentTest.topic(0), 0);
    private static final PartitionId P1 = new PartitionId(AssignmentTest.topic(0), 1);
    private static final long SECOND = 1_000 * MILLI;

    private static GroupEvent.Joined hello(long stream, int member, String instance, Held... owned) {
        return hello(stream, member, new MemberFacts(instance, "", "", "", Set.of("t0"), 10 * SECOND, 0, false), owned);
    }

    private static GroupEvent.Joined hello(long stream, int member, MemberFacts facts, Held... owned) {
        return new GroupEvent.Joined(stream, AssignmentTest.member(member), facts, List.of(owned));
    }

    private static GroupEvent.Opened opened(PartitionId... partitions) {
        return new GroupEvent.Opened(List.of(partitions).stream()
                .map(one -> new GroupEvent.OpenPartition(one, "t0", 0))
                .toList());
    }

    private static <A> A only(Class<A> type, List<GroupAction> actions) {
        List<A> found =
                actions.stream().filter(type::isInstance).map(type::cast).toList();
        assertThat(found).as("%s", actions).hasSize(1);
        return found.get(0);
    }

    private static List<GroupAction> decide(GroupState state, List<GroupAction> actions, long nanos) {
        GroupAction.Propose proposal = only(GroupAction.Propose.class, actions);
        return state.on(
                new GroupEvent.Decided(
                        proposal.proposal(),
                        proposal.owners().stream()
                                .map(one -> new io.millrace.replication.state.Ownership(
                                        one.partition(), one.epoch(), one.owner(), false))
                                .toList()),
                nanos);
    }

    /** A state in which member 1 owns both partitions under epoch 1. */
    private static GroupState ownedByOne() {
        GroupState state = new GroupState(List.of(), List.of(), 10 * SECOND, 0);
        state.on(opened(P0, P1), 0);
        state.on(hello(1, 1, "a"), 0);
        List<GroupAction> gathered = state.on(new GroupEvent.Tick(), 100 * MILLI);
        GroupAction.Assign assign = only(GroupAction.Assign.class, decide(state, gathered, 101 * MILLI));
        assertThat(assign).isEqualTo(new GroupAction.Assign(1, List.of(new Held(P0, 1), new Held(P1, 1))));
        return state;
    }

    @Test
    void handsOverOnlyWhatMovesAndOnlyOnceItIsReleased() {
        GroupState state = ownedByOne();
        assertThat(state.on(hello(2, 2, ""), SECOND)).noneMatch(GroupAction.Revoke.class::isInstance);
        List<GroupAction> gathered = state.on(new GroupEvent.Tick(), SECOND + 100 * MILLI);
        assertThat(only(GroupAction.Revoke.class, gathered))
                .isEqualTo(new GroupAction.Revoke(1, List.of(new Held(P1, 1))));
        assertThat(gathered).noneMatch(GroupAction.Propose.class::isInstance);

        // Half an hour of work: it pings, and keeps what it has.
        for (long time = 2 * SECOND; time < 1800 * SECOND; time += 2 * SECOND) {
            state.on(new GroupEvent.Pinged(1, 0, List.of()), time);
            state.on(new GroupEvent.Pinged(2, 0, List.of()), time);
            assertThat(state.on(new GroupEvent.Tick(), time)).noneMatch(GroupAction.Propose.class::isInstance);
        }
        List<GroupAction> released =
                state.on(new GroupEvent.Released(1, List.of(new Held(P1, 1)), List.of()), 1800 * SECOND);
        assertThat(only(GroupAction.Assign.class, decide(state, released, 1800 * SECOND)))
                .isEqualTo(new GroupAction.Assign(2, List.of(new Held(P1, 2))));
    }

    @Test
    void takesAPartitionFromAMemberWhoHadItsTimeToReleaseIt() {
        GroupState state = new GroupState(List.of(), List.of(), 10 * SECOND, 0);
        state.on(opened(P0, P1), 0);
        state.on(hello(1, 1, new MemberFacts("", "", "", "", Set.of("t0"), 60 * SECOND, 3 * SECOND, false)), 0);
        decide(state, state.on(new GroupEvent.Tick(), 100 * MILLI), 101 * MILLI);
        state.on(hello(2, 2, ""), SECOND);
        List<GroupAction> gathered = state.on(new GroupEvent.Tick(), SECOND + 100 * MILLI);
        only(GroupAction.Revoke.class, gathered);
        assertThat(state.on(new GroupEvent.Tick(), 4 * SECOND)).noneMatch(GroupAction.Propose.class::isInstance);

        List<GroupAction> overdue = state.on(new GroupEvent.Tick(), 4 * SECOND + 100 * MILLI);
        assertThat(overdue).noneMatch(GroupAction.Fence.class::isInstance);
        assertThat(only(GroupAction.Assign.class, decide(state, overdue, 5 * SECOND)))
                .isEqualTo(new GroupAction.Assign(2, List.of(new Held(P1, 2))));
        // It hears of it from the shard, and is a member as before.
        assertThat(state.on(new GroupEvent.Released(1, List.of(), List.of(new Held(P1, 2))), 6 * SECOND))
                .noneMatch(GroupAction.Propose.class::isInstance);
    }

    @Test
    void callsARevokeOffUnderTheSameEpoch() {
        GroupState state = ownedByOne();
        state.on(hello(2, 2, ""), SECOND);
        only(GroupAction.Revoke.class, state.on(new GroupEvent.Tick(), SECOND + 100 * MILLI));
        List<GroupAction> left = state.on(new GroupEvent.Left(2), 2 * SECOND);
        assertThat(only(GroupAction.Assign.class, left)).isEqualTo(new GroupAction.Assign(1, List.of(new Held(P1, 1))));
        assertThat(left).noneMatch(GroupAction.Propose.class::isInstance);
    }

    @Test
    void givesAnInstanceThatComesBackWhatItHad() {
        GroupState state = ownedByOne();
        List<GroupAction> back = state.on(hello(2, 2, "a"), SECOND);
        assertThat(back).contains(new GroupAction.Fence(1, GroupAction.Why.REPLACED), new GroupAction.End(1));
        assertThat(only(GroupAction.Assign.class, decide(state, back, SECOND)))
                .isEqualTo(new GroupAction.Assign(2, List.of(new Held(P0, 2), new Held(P1, 2))));
    }

    @Test
    void knowsAnInstanceThatTheCoordinatorBeforeKnew() {
        UUID ann = AssignmentTest.member(1);
        GroupState state = new GroupState(
                List.of(new io.millrace.replication.state.Ownership(P0, 4, ann, false)),
                List.of(new io.millrace.replication.state.Instance("a", ann, 60_000)),
                10 * SECOND,
                0);
        assertThat(state.unnamed()).containsExactly(AssignmentTest.topic(0));
        state.on(new GroupEvent.Named(Map.of(AssignmentTest.topic(0), "t0")), 0);
        assertThat(state.unnamed()).isEmpty();
        List<GroupAction> actions = List.of();
        for (long time = SECOND; time <= 30 * SECOND; time += SECOND) {
            assertThat(actions).as("it has a minute").noneMatch(GroupAction.Propose.class::isInstance);
            actions = state.on(new GroupEvent.Tick(), time);
        }
        List<GroupAction> back = state.on(hello(2, 2, "a"), 31 * SECOND);
        assertThat(only(GroupAction.Assign.class, decide(state, back, 31 * SECOND)))
                .isEqualTo(new GroupAction.Assign(2, List.of(new Held(P0, 5))));
        assertThat(state.on(new GroupEvent.Left(2), 32 * SECOND)).contains(new GroupAction.NoteInstance("a", null, 0));
    }

    /** After a crash of all brokers groups are there before the names of their topics are. */
    @Test
    void assignsPartitionsWhoseTopicIsNamedLater() {
        GroupState state = ownedAtStart();
        state.on(hello(1, 2, ""), 0);
        for (long time = SECOND; time < 10 * SECOND; time += SECOND) {
            state.on(new GroupEvent.Pinged(1, 0, List.of()), time);
            state.on(new GroupEvent.Tick(), time);
        }
        List<GroupAction> missed = state.on(new GroupEvent.Tick(), 10 * SECOND);
        assertThat(only(GroupAction.Propose.class, missed).owners())
                .containsExactly(new ShardCommand.NewOwner(P0, 4, null));
        assertThat(decide(state, missed, 10 * SECOND)).noneMatch(GroupAction.Propose.class::isInstance);

        state.on(new GroupEvent.Named(Map.of(AssignmentTest.topic(0), "t0")), 11 * SECOND);
        List<GroupAction> gathered = state.on(new GroupEvent.Tick(), 11 * SECOND + 100 * MILLI);
        assertThat(only(GroupAction.Assign.class, decide(state, gathered, 12 * SECOND)))
                .isEqualTo(new GroupAction.Assign(1, List.of(new Held(P0, 5))));
    }

    @Test
    void leavesPartitionsWithTheirOwnerUntilTheTopicIsNamed() {
        GroupState state = ownedAtStart();
        Held held = new Held(P0, 4);
        assertThat(only(GroupAction.Welcome.class, state.on(hello(1, 1, "", held), SECOND))
                        .owned())
                .containsExactly(held);
        assertThat(state.on(new GroupEvent.Tick(), 2 * SECOND)).noneMatch(GroupAction.Revoke.class::isInstance);
        state.on(new GroupEvent.Named(Map.of(AssignmentTest.topic(0), "t0")), 3 * SECOND);
        assertThat(state.on(new GroupEvent.Tick(), 4 * SECOND))
                .noneMatch(GroupAction.Revoke.class::isInstance)
                .noneMatch(GroupAction.Propose.class::isInstance);
    }

    /** Member 1 owns a partition of a topic that the metadata does not show yet. */
    private static GroupState ownedAtStart() {
        return new GroupState(
                List.of(new io.millrace.replication.state.Ownership(P0, 4, AssignmentTest.member(1), false)),
                List.of(),
                10 * SECOND,
                0);
    }

    @Test
    void missesNobodyBecauseItStoodStillItself() {
        GroupState state = ownedByOne();
        state.on(new GroupEvent.Tick(), SECOND);
        assertThat(state.on(new GroupEvent.Tick(), 60 * SECOND)).noneMatch(GroupAction.Fence.class::isInstance);
        state.on(new GroupEvent.Pinged(1, 7, List.of()), 60 * SECOND);
        List<GroupAction> actions = List.of();
        for (long time = 61 * SECOND; time <= 70 * SECOND; time += SECOND) {
            assertThat(actions).noneMatch(GroupAction.Fence.class::isInstance);
            actions = state.on(new GroupEvent.Tick(), time);
        }
        assertThat(actions).contains(new GroupAction.Fence(1, GroupAction.Why.TIMED_OUT));
    }

    @Test
    void givesWhatWasResetBackUnderAHigherEpoch() {
        GroupState state = ownedByOne();
        List<GroupAction> reset = state.on(new GroupEvent.Reset(List.of(new Held(P0, 2))), SECOND);
        assertThat(only(GroupAction.Assign.class, decide(state, reset, SECOND)))
                .isEqualTo(new GroupAction.Assign(1, List.of(new Held(P0, 3))));
    }
}
