package io.millrace.kafka.group.state;

import com.google.protobuf.ByteString;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.group.state.SimulatedConsumer.Kind;
import io.millrace.replication.state.PartitionId;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Deque;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.TimeUnit;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * A random history of a group that starts as a classic one. Clients and topics come and go, messages are lost, late or
 * repeated, writes fail with an unknown outcome, and the coordinator restarts. Commits arrive in any order. The other
 * requests of one client do not overtake each other: the protocol has no means to detect that within an epoch.
 */
final class ConsumerGroupModel {
    enum Invariant {
        /** Of the members that were not removed, at most one reads a partition. */
        ONE_READER,
        /** A response shows only stored state, and epochs never fall. */
        STORED,
        /** A commit from before a partition has moved never overwrites a later one. */
        COMMIT_ORDER,
        /** A lost response does not fence its member, nor does a former coordinator fence the current one. */
        NOT_FENCED,
        /** Without faults, the group becomes stable, and every subscribed partition is read. */
        PROGRESS
    }

    private static final List<String> NAMES = List.of("a", "b", "c");
    private static final int STEPS = 1_500;

    private final Random random;
    private final Map<String, List<NamedPartition>> topics = new TreeMap<>();
    private final List<SimulatedConsumer> clients = new ArrayList<>();
    private final Deque<Action.Store> writes = new ArrayDeque<>();
    private final Set<Commit> commits = new LinkedHashSet<>();

    /** The accepted commits of each coordinator so far, which it writes in order. */
    private final List<Deque<Position>> positionWrites = new ArrayList<>(List.of(new ArrayDeque<>()));

    private final Map<NamedPartition, Position> positions = new HashMap<>();
    private final Map<NamedPartition, SimulatedConsumer> lastReaders = new HashMap<>();
    private final Map<NamedPartition, Integer> moves = new HashMap<>();
    private final Map<String, Integer> epochs = new HashMap<>();
    private StoredGroup stored = Snapshot.empty(0);
    private KafkaGroup group;
    private @Nullable Target computed;
    private boolean isAssignorSlow;
    private long numbers;
    private long now;

    private record Commit(String member, String instance, int epoch, NamedPartition partition, int moves) {}

    private record Position(Commit commit, int generation) {}

    private ConsumerGroupModel(long seed) {
        random = new Random(new SplittableRandom(seed).nextLong());
        group = load();
    }

    /** Returns the violated invariant with a description; empty: the history is correct. */
    static String failure(long seed) {
        try {
            new ConsumerGroupModel(seed).run();
            return "";
        } catch (AssertionError e) {
            return String.valueOf(e.getMessage());
        }
    }

    private static void check(boolean holds, Invariant invariant, Object detail) {
        if (!holds) {
            throw new AssertionError(invariant + ": " + detail);
        }
    }

    private void run() {
        NAMES.forEach(this::grow);
        startClassicMembers();
        start(Kind.CONSUMER);
        for (int i = 0; i < STEPS; i++) {
            if (random.nextInt(12) == 0) {
                disturb(any(clients));
            } else {
                step(any(clients));
            }
        }
        if (clients.stream().noneMatch(one -> one.isRunning && one.kind == Kind.CONSUMER)) {
            start(Kind.CONSUMER);
        }
        settle();
    }

    /** Stores a stable classic group, whose cooperative members may still read partitions that they have lost. */
    private void startClassicMembers() {
        List<Snapshot.Member> members = new ArrayList<>();
        for (String topic : NAMES.subList(0, random.nextInt(NAMES.size() + 1))) {
            SimulatedConsumer client = start(random.nextBoolean() ? Kind.EAGER : Kind.COOPERATIVE);
            client.topics = Set.of(topic);
            client.joined("first-" + topic, 7);
            client.storedId = client.id;
            List<NamedPartition> kept = partitions(topic);
            if (client.kind == Kind.COOPERATIVE) {
                client.assigned(grant(client, kept));
                kept = kept.subList(random.nextInt(2), kept.size());
            }
            byte[] assignment = ConsumerProtocol.assignment(
                    Map.of(topic, kept.stream().map(NamedPartition::number).toList()));
            members.add(client.classicMember().withAssignment(ByteString.copyFrom(assignment)));
            client.assigned(grant(client, kept));
        }
        stored = new Snapshot(7, "consumer", "range", "first-a", members);
        group = load();
    }

    private SimulatedConsumer start(Kind kind) {
        String instance = "static-" + random.nextInt(2);
        boolean isStatic = random.nextBoolean()
                && clients.stream().noneMatch(one -> one.isRunning && one.instance.equals(instance));
        SimulatedConsumer client = new SimulatedConsumer(
                kind,
                "member-" + ++numbers,
                isStatic ? instance : "",
                someTopics(),
                any(List.of("", "uniform", "range")));
        client.isStuck = random.nextInt(8) == 0 && kind == Kind.CONSUMER;
        clients.removeIf(one -> !one.isRunning && one.sent.isEmpty());
        clients.add(client);
        return client;
    }

    private void step(SimulatedConsumer client) {
        switch (random.nextInt(13)) {
            case 0, 1 -> send(client);
            case 2, 3 -> deliver(client);
            case 4, 5 -> receive(client);
            case 6, 7 -> write(true, true);
            case 8 -> client.release();
            case 9 -> {
                if (!isAssignorSlow) {
                    updateTarget();
                }
            }
            case 10 -> commit(client);
            case 11 -> writePositions(positionWrites.size() - 1);
            default -> advance(random.nextInt(500));
        }
    }

    private void disturb(SimulatedConsumer client) {
        switch (random.nextInt(23)) {
            case 0, 1 -> {
                if (clients.stream().filter(one -> one.isRunning).count() < 4) {
                    start(random.nextBoolean() ? Kind.CONSUMER : any(List.of(Kind.EAGER, Kind.COOPERATIVE)));
                }
            }
            case 2 -> client.stop(++numbers, random.nextInt(4) > 0);
            case 3 -> client.subscribe(someTopics());
            case 4, 5, 6 -> client.timeOut();
            case 20, 21, 22 -> client.missResponse();
            case 7 -> {
                client.sent.clear();
                client.timeOut();
            }
            case 8 -> write(random.nextBoolean(), false);
            case 9 -> restart();
            case 10 -> changeTopic(any(NAMES));
            case 11 -> advance(random.nextInt(15_000));
            case 12, 16 -> evict(client);
            case 15 -> isAssignorSlow = random.nextInt(3) == 0;
            case 13, 14 -> writePositions(random.nextInt(positionWrites.size()));
            default -> commits.forEach(this::accept);
        }
    }

    private void settle() {
        for (int round = 0; round < 200; round++) {
            updateTarget();
            updateTarget();
            for (SimulatedConsumer client : clients) {
                client.release();
                send(client);
                deliver(client);
                while (!writes.isEmpty()) {
                    write(true, true);
                }
                receive(client);
            }
            if (group.state() == KafkaGroup.State.STABLE && NAMES.stream().allMatch(this::isRead)) {
                return;
            }
            advance(2_000);
        }
        check(false, Invariant.PROGRESS, group.snapshot());
    }

    private boolean isRead(String topic) {
        long readers = clients.stream().anyMatch(one -> one.isRunning && one.reads(topic)) ? 1 : 0;
        return partitions(topic).stream()
                .allMatch(partition -> clients.stream()
                                .filter(one -> one.owned.containsKey(partition))
                                .count()
                        == readers);
    }

    private void send(SimulatedConsumer client) {
        if (client.isRunning && client.awaited == 0) {
            client.send(++numbers);
        }
    }

    /** Classic members wait for the conversion; {@code GroupHistoriesTest} covers their own rebalances. */
    private void deliver(SimulatedConsumer client) {
        if (client.sent.isEmpty()) {
            return;
        }
        if (group instanceof ClassicGroup classic && client.kind == Kind.CONSUMER && client.isRunning) {
            group = new ConsumerGroup(Objects.requireNonNull(Migration.convert(classic, this::partitions)), 100, now);
        }
        if (group instanceof ConsumerGroup) {
            perform(client.sent.remove().deliver(group, now));
        }
    }

    private void receive(SimulatedConsumer client) {
        Runnable response = client.response;
        client.response = null;
        if (response != null) {
            response.run();
            Set<NamedPartition> read = new HashSet<>();
            clients.stream()
                    .filter(one -> !one.storedId.isEmpty())
                    .flatMap(one -> one.owned.keySet().stream())
                    .forEach(partition -> check(read.add(partition), Invariant.ONE_READER, partition));
        }
    }

    private void perform(List<Action> actions) {
        for (Action action : actions) {
            if (action instanceof Action.Store store) {
                writes.add(store);
            } else if (action instanceof Action.Response response) {
                clients.stream()
                        .filter(one -> one.awaited == response.request())
                        .forEach(one -> one.response = response(one, response));
            }
        }
    }

    private Runnable response(SimulatedConsumer client, Action.Response response) {
        if (response instanceof Action.Joined joined) {
            if (joined.error() != KafkaError.NONE) {
                return () -> client.ended(joined.error());
            }
            var _ = storedAssignment(client, joined.memberId(), joined.generation());
            return () -> client.joined(joined.memberId(), joined.generation());
        }
        return response instanceof Action.Synced synced
                ? synced(client, synced)
                : reconciled(client, (Action.Reconciled) response);
    }

    private Runnable synced(SimulatedConsumer client, Action.Synced synced) {
        if (synced.error() != KafkaError.NONE) {
            return () -> client.ended(synced.error());
        }
        Set<NamedPartition> assigned = storedAssignment(client, client.id, client.epoch);
        Map<String, Set<Integer>> byName = assigned.stream()
                .collect(Collectors.groupingBy(
                        NamedPartition::topic, Collectors.mapping(NamedPartition::number, Collectors.toSet())));
        check(
                byName.equals(ConsumerProtocol.readAssignment(synced.assignment(), ByteString.EMPTY)),
                Invariant.STORED,
                synced);
        Map<NamedPartition, Integer> granted = grant(client, assigned);
        return () -> client.assigned(granted);
    }

    private Runnable reconciled(SimulatedConsumer client, Action.Reconciled result) {
        check(result.error() != KafkaError.FENCED_MEMBER_EPOCH, Invariant.NOT_FENCED, client.id);
        if (result.error() != KafkaError.NONE) {
            return () -> client.ended(result.error());
        }
        Set<NamedPartition> assigned = storedAssignment(client, client.id, result.epoch());
        if (result.assignment() == null) {
            return () -> client.joined(client.id, result.epoch());
        }
        check(assigned.equals(result.assignment()), Invariant.STORED, result);
        Map<NamedPartition, Integer> granted = grant(client, assigned);
        return () -> {
            client.joined(client.id, result.epoch());
            client.assigned(granted);
        };
    }

    /** Checks the epoch of a response, and returns the member's stored partitions. */
    private Set<NamedPartition> storedAssignment(SimulatedConsumer client, String id, int epoch) {
        Optional<OwnedPartitions> holding = storedHolding(id).filter(one -> one.epoch() == epoch);
        check(holding.isPresent() && epochs.getOrDefault(id, 0) <= epoch, Invariant.STORED, id + " in epoch " + epoch);
        epochs.put(id, epoch);
        client.storedId = id;
        return holding.orElseThrow().assigned().keySet();
    }

    private Optional<OwnedPartitions> storedHolding(String id) {
        return stored instanceof ConsumerSnapshot snapshot
                ? snapshot.members().stream()
                        .filter(one -> one.id().equals(id))
                        .map(ConsumerMember::holding)
                        .findAny()
                : Optional.empty();
    }

    private Map<NamedPartition, Integer> grant(SimulatedConsumer client, Collection<NamedPartition> partitions) {
        Map<NamedPartition, Integer> granted = new LinkedHashMap<>();
        for (NamedPartition one : partitions) {
            granted.put(one, moves.merge(one, lastReaders.put(one, client) == client ? 0 : 1, Integer::sum));
        }
        return granted;
    }

    private void write(boolean isApplied, boolean isAcknowledged) {
        Action.Store next = writes.poll();
        if (next == null) {
            return;
        }
        if (isApplied) {
            check(next.snapshot().generation() > stored.generation(), Invariant.STORED, next);
            stored = next.snapshot();
            clients.stream()
                    .filter(one -> storedHolding(one.storedId).isEmpty())
                    .forEach(one -> one.storedId = "");
        }
        perform(group.stored(next.number(), isAcknowledged ? KafkaError.NONE : KafkaError.NOT_COORDINATOR, now));
    }

    private void restart() {
        write(random.nextBoolean(), false);
        writes.clear();
        computed = null;
        positionWrites.add(new ArrayDeque<>());
        clients.stream().filter(one -> one.response == null).forEach(SimulatedConsumer::timeOut);
        group = load();
    }

    private KafkaGroup load() {
        return stored instanceof ConsumerSnapshot snapshot
                ? new ConsumerGroup(snapshot, 100, now)
                : new ClassicGroup((Snapshot) stored, new ClassicGroup.Limits(100, 0), now);
    }

    /** Computes a target, or installs the one that was computed earlier. */
    private void updateTarget() {
        if (group instanceof ConsumerGroup consumers && computed == null) {
            computed = Target.compute(consumers.snapshot(), this::partitions, member -> topics.keySet());
        } else if (group instanceof ConsumerGroup consumers && computed != null) {
            perform(consumers.assign(computed, now));
            computed = null;
        }
    }

    private void evict(SimulatedConsumer client) {
        if (group instanceof ConsumerGroup && group.leave(client.id, "", now) == KafkaError.NONE) {
            perform(group.tick(now));
        }
    }

    private void advance(long millis) {
        now += TimeUnit.MILLISECONDS.toNanos(millis);
        if (group instanceof ConsumerGroup && group.wakeAt() <= now) {
            perform(group.tick(now));
        }
    }

    /** Commits all partitions of a client. A copy of each commit arrives later. */
    private void commit(SimulatedConsumer client) {
        client.owned.forEach((partition, moved) -> {
            Commit commit = new Commit(client.id, client.instance, client.epoch, partition, moved);
            commits.add(commit);
            accept(commit);
        });
    }

    private void accept(Commit one) {
        if (group.commit(
                        one.member(),
                        one.instance(),
                        one.epoch(),
                        List.of(one.partition().id()),
                        now)
                == KafkaError.NONE) {
            positionWrites.get(positionWrites.size() - 1).add(new Position(one, group.generation()));
        }
    }

    private void writePositions(int coordinator) {
        Deque<Position> queue = positionWrites.get(coordinator);
        for (Position next = queue.poll(); next != null; next = queue.poll()) {
            Position known = positions.getOrDefault(next.commit().partition(), next);
            if (known.generation() <= next.generation()) {
                check(known.commit().moves() <= next.commit().moves(), Invariant.COMMIT_ORDER, next);
                positions.put(next.commit().partition(), next);
            } else {
                check(coordinator < positionWrites.size() - 1, Invariant.NOT_FENCED, next);
            }
        }
    }

    private void changeTopic(String name) {
        // Classic groups do not know the ids of topics, so a conversion cannot detect that one was recreated.
        if (stored instanceof ConsumerSnapshot && random.nextInt(3) == 0) {
            topics.remove(name);
        } else {
            grow(name);
        }
    }

    private void grow(String name) {
        List<NamedPartition> before = partitions(name);
        UUID id = before.isEmpty() ? new UUID(0, ++numbers) : before.get(0).id().topic();
        topics.put(
                name,
                IntStream.rangeClosed(0, before.size() + random.nextInt(3))
                        .mapToObj(number -> new NamedPartition(name, new PartitionId(id, number)))
                        .toList());
    }

    private List<NamedPartition> partitions(String topic) {
        return topics.getOrDefault(topic, List.of());
    }

    private Set<String> someTopics() {
        return NAMES.stream().filter(name -> random.nextInt(5) < 3).collect(Collectors.toSet());
    }

    private <T> T any(List<T> values) {
        return values.get(random.nextInt(values.size()));
    }
}
