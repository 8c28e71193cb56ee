package io.millrace.kafka.group.state;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.testing.Seeds;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SplittableRandom;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/**
 * Random histories of a group: clients join, leave and die, stores fail, coordinators are replaced. The clients behave
 * as Kafka's consumers do.
 */
class GroupHistoriesTest {
    private static final int PARTITIONS = 7;
    private static final ClassicGroup.Limits LIMITS = new ClassicGroup.Limits(100, TimeUnit.MILLISECONDS.toNanos(200));

    /** A consumer. */
    private static final class Client {
        final String instance;
        String id = "";
        int generation = -1;
        Set<Integer> assigned = Set.of();
        boolean isAlive = true;

        /** The request whose response it waits for; 0: none. */
        long request;

        long heartbeatAt;

        Client(String instance) {
            this.instance = instance;
        }
    }

    private final List<Client> clients = new ArrayList<>();
    private final Map<Long, Client> requests = new HashMap<>();
    private final List<Action.Store> stores = new ArrayList<>();
    private Snapshot stored = Snapshot.empty(0);
    private ClassicGroup group = new ClassicGroup(stored, LIMITS, 0);
    private SplittableRandom random = new SplittableRandom(0);
    private long now;
    private long numbers;

    private static Snapshot.Member member(Client client) {
        return new Snapshot.Member(
                client.id,
                client.instance,
                "c",
                "/h",
                10_000,
                30_000,
                List.of(new Snapshot.Protocol("range", ByteString.EMPTY)),
                ByteString.EMPTY);
    }

    private void join(Client client) {
        client.request = ++numbers;
        requests.put(client.request, client);
        perform(group.join(
                new Join(client.request, "consumer", member(client), "m" + numbers, client.instance.isEmpty(), true),
                now));
    }

    private void perform(List<Action> actions) {
        for (Action action : actions) {
            if (action instanceof Action.Store store) {
                stores.add(store);
            } else if (action instanceof Action.Joined joined) {
                Client client = requests.remove(joined.request());
                if (client != null && client.isAlive && client.request == joined.request()) {
                    client.request = 0;
                    joined(client, joined);
                }
            } else if (action instanceof Action.Synced synced) {
                Client client = requests.remove(synced.request());
                if (client != null && client.isAlive && client.request == synced.request()) {
                    client.request = 0;
                    synced(client, synced);
                }
            }
        }
    }

    private void joined(Client client, Action.Joined joined) {
        if (joined.error() == KafkaError.MEMBER_ID_REQUIRED) {
            client.id = joined.memberId();
            join(client);
        } else if (joined.error() != KafkaError.NONE) {
            refused(client, joined.error());
        } else {
            client.id = joined.memberId();
            client.generation = joined.generation();
            client.assigned = Set.of();
            client.request = ++numbers;
            requests.put(client.request, client);
            perform(group.sync(
                    client.request,
                    client.id,
                    client.instance,
                    client.generation,
                    "consumer",
                    "range",
                    joined.skipAssignment() ? Map.of() : assign(joined.members()),
                    now));
        }
    }

    private static Map<String, ByteString> assign(List<Snapshot.Member> members) {
        Map<String, ByteString> assignments = new HashMap<>();
        for (int i = 0; i < members.size(); i++) {
            byte[] numbers = new byte[(PARTITIONS - i + members.size() - 1) / members.size()];
            for (int j = 0; j < numbers.length; j++) {
                numbers[j] = (byte) (i + j * members.size());
            }
            assignments.put(members.get(i).id(), ByteString.copyFrom(numbers));
        }
        return assignments;
    }

    private void synced(Client client, Action.Synced synced) {
        if (synced.error() != KafkaError.NONE) {
            refused(client, synced.error());
            return;
        }
        Set<Integer> assigned = new HashSet<>();
        for (byte number : synced.assignment().toByteArray()) {
            assigned.add((int) number);
        }
        client.assigned = assigned;
        client.heartbeatAt = now;
        assertThat(stored.generation()).as("the assignment is stored first").isGreaterThanOrEqualTo(client.generation);
        for (Client other : clients) {
            boolean isReplaced = !other.instance.isEmpty() && other.instance.equals(client.instance);
            if (other != client && !isReplaced && other.isAlive && other.generation == client.generation) {
                assertThat(Collections.disjoint(other.assigned, assigned))
                        .as("%s and %s", other.assigned, assigned)
                        .isTrue();
            }
        }
    }

    /** The client joins again with its id, or as a new member. */
    private void refused(Client client, short error) {
        client.assigned = Set.of();
        if (error == KafkaError.FENCED_INSTANCE_ID) {
            client.isAlive = false;
            return;
        }
        if (error != KafkaError.REBALANCE_IN_PROGRESS) {
            client.id = "";
            client.generation = -1;
        }
        client.heartbeatAt = now; // joins with the next heartbeat
        client.generation = -1;
    }

    private void beat(Client client) {
        if (!client.isAlive || client.request != 0) {
            return;
        }
        if (client.generation < 0) {
            join(client);
            return;
        }
        short error = group.heartbeat(client.id, client.instance, client.generation, now);
        if (error != KafkaError.NONE) {
            refused(client, error);
            if (client.isAlive) {
                join(client);
            }
        }
    }

    private void store(boolean mayFail) {
        while (!stores.isEmpty()) {
            Action.Store next = stores.remove(0);
            boolean fails = mayFail && random.nextInt(10) == 0;
            if (!fails) {
                assertThat(next.snapshot().generation()).isGreaterThanOrEqualTo(stored.generation());
                stored = (Snapshot) next.snapshot();
            }
            perform(group.stored(next.number(), fails ? KafkaError.NOT_COORDINATOR : KafkaError.NONE, now));
        }
    }

    /** Another broker leads the home shard: it knows what is stored, and clients repeat their requests. */
    private void replaceCoordinator() {
        group = new ClassicGroup(stored, LIMITS, now);
        stores.clear();
        for (Client client : List.copyOf(requests.values())) {
            client.request = 0;
            client.heartbeatAt = now;
            client.generation = client.assigned.isEmpty() ? -1 : client.generation;
        }
        requests.clear();
    }

    private void step(boolean isQuiet) {
        now += TimeUnit.MILLISECONDS.toNanos(random.nextInt(1, 800));
        for (Client client : List.copyOf(clients)) {
            if (now >= client.heartbeatAt) {
                client.heartbeatAt = now + TimeUnit.SECONDS.toNanos(3);
                beat(client);
            }
        }
        if (group.wakeAt() <= now) {
            perform(group.tick(now));
        }
        if (isQuiet || random.nextBoolean()) {
            store(!isQuiet);
        }
        if (!isQuiet) {
            disturb();
        }
    }

    private void disturb() {
        @Nullable Client one = clients.isEmpty() ? null : clients.get(random.nextInt(clients.size()));
        switch (random.nextInt(12)) {
            case 0, 1 -> {
                if (clients.stream().filter(client -> client.isAlive).count() < 5) {
                    clients.add(new Client(""));
                }
            }
            case 2 -> clients.add(new Client("i" + random.nextInt(2))); // may replace a living process
            case 3 -> {
                if (one != null) {
                    one.isAlive = false; // killed
                }
            }
            case 4 -> {
                if (one != null && one.isAlive && !one.id.isEmpty()) {
                    one.isAlive = false;
                    var _ = group.leave(one.id, one.instance, now);
                    perform(group.tick(now));
                }
            }
            case 5 -> replaceCoordinator();
            case 6 -> {
                if (random.nextInt(4) == 0) {
                    perform(group.reset(group.generation(), now));
                }
            }
            default -> {}
        }
        clients.removeIf(client -> !client.isAlive);
    }

    @Seeds(300)
    void everyPartitionEndsWithOneMember(long seed) {
        random = new SplittableRandom(seed);
        for (int i = 0; i < 200; i++) {
            step(false);
        }
        // The longest wait is the rebalance timeout, for a member that died while the others joined.
        long end = now + TimeUnit.SECONDS.toNanos(200);
        while (now < end) {
            step(true);
            clients.removeIf(client -> !client.isAlive);
        }
        assertThat(group.state()).isEqualTo(clients.isEmpty() ? KafkaGroup.State.EMPTY : KafkaGroup.State.STABLE);
        assertThat(group.snapshot()).isEqualTo(stored);
        assertThat(stored.members()).hasSize(clients.size());
        assertThat(group.heapBytes()).isEqualTo(new ClassicGroup(stored, LIMITS, now).heapBytes());
        List<Integer> read = new ArrayList<>();
        for (Client client : clients) {
            assertThat(client.generation).isEqualTo(stored.generation());
            read.addAll(client.assigned);
        }
        assertThat(read).hasSize(clients.isEmpty() ? 0 : PARTITIONS).doesNotHaveDuplicates();
    }

    @Test
    void silentMembersReleaseTheirMemoryEarly() {
        for (String id : List.of("heard", "silent")) {
            var _ = group.join(new Join(++numbers, "consumer", member(new Client("")), id, false, true), 0);
        }
        long second = TimeUnit.SECONDS.toNanos(1);
        var _ = group.tick(second);
        assertThat(group.heartbeat("heard", "", group.generation(), 3 * second)).isEqualTo(KafkaError.NONE);
        long bytes = group.heapBytes();

        var _ = group.removeSilent(3 * second, 4 * second);

        assertThat(group.snapshot().members()).map(Snapshot.Member::id).containsExactly("heard");
        assertThat(group.heapBytes()).isLessThan(bytes);
    }

    @Test
    void aMemberOutlivesALeaderThatNeverSyncs() {
        for (String id : List.of("leader", "follower")) {
            var _ = group.join(new Join(++numbers, "consumer", member(new Client("")), id, false, true), 0);
        }
        long joined = TimeUnit.SECONDS.toNanos(1);
        var _ = group.tick(joined);
        int generation = group.generation();
        assertThat(group.sync(++numbers, "follower", "", generation, "consumer", "range", Map.of(), joined))
                .isEmpty();

        long expired = joined + TimeUnit.SECONDS.toNanos(11);
        var _ = group.tick(expired);
        var _ = group.tick(expired + 1);

        assertThat(group.heartbeat("follower", "", generation, expired + 1))
                .isEqualTo(KafkaError.REBALANCE_IN_PROGRESS);
    }
}
