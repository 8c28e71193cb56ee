package io.millrace.broker.share;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Maps;
import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.DeliveryWindow;
import io.millrace.broker.share.ModelLeader.Message;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.queue.QueueChange.Kind;
import io.millrace.replication.state.queue.QueueRecord.State;
import io.millrace.testing.AlsoNightly;
import io.millrace.testing.Seeds;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Deque;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/**
 * Share sessions as the workers of two queues, while writes fail, leases expire and connections break. A record has one
 * lease at a time, an acknowledged accept is final, and every record ends accepted or dead.
 */
class ShareSessionModelTest {
    private static final List<UUID> TOPICS = List.of(new UUID(0, 1), new UUID(0, 2));
    private static final List<PartitionId> PARTITIONS = TOPICS.stream()
            .flatMap(topic -> Stream.of(new PartitionId(topic, 0), new PartitionId(topic, 1)))
            .toList();
    private static final List<Kind> KINDS =
            List.of(Kind.ACK, Kind.RETRY, Kind.RETRY, Kind.EXTEND, Kind.EXTEND, Kind.REJECT);

    private final Random random = new Random(0);
    private final ModelLeader leader = new ModelLeader(PARTITIONS, random);
    private final Deque<Runnable> tasks = new ArrayDeque<>();
    private final List<CompletableFuture<?>> requests = new ArrayList<>();

    @Seeds(100)
    @AlsoNightly
    void randomHistoriesKeepTheInvariants(long seed) {
        random.setSeed(seed);
        List<Client> clients = new ArrayList<>(List.of(new Client(), new Client(), new Client()));
        for (int i = random.nextInt(800); i > 0; i--) {
            step(clients);
        }
        clients.forEach(Client::close);
        quiesce();
        assertThat(leader.workers).as("closed sessions leave").isEmpty();
        assertThat(leader.messages)
                .as("closed sessions return their records")
                .noneMatch(one -> one.state == State.LEASED && !one.isStranded);

        leader.failsWrites = false;
        leader.advance(ModelLeader.LEASE_NANOS);
        Client last = new Client();
        for (int i = 0; i < 1_000 && !leader.messages.stream().allMatch(ShareSessionModelTest::isFinished); i++) {
            last.request(true);
            last.session.endWait();
            quiesce();
        }
        assertThat(leader.messages).allMatch(ShareSessionModelTest::isFinished);
        assertThat(leader.memory).isEmpty();
    }

    @Test
    void aTopicWithRecordsGetsMoreCreditThanAnIdleOne() {
        Client client = new Client();
        Map<UUID, ShareSession.Source> sources = Maps.toMap(TOPICS, client::source);
        sources.values().iterator().next().partitions().set(0, 2);
        for (List<Integer> expected : List.of(List.of(3, 3), List.of(4, 2))) {
            requests.add(client.session.exchange(sources, Map.of(), 6, 1 << 20));
            while (!leader.calls.isEmpty()) {
                runOne();
            }
            assertThat(leader.workers).extracting(worker -> worker.credit).isEqualTo(expected);
            client.session.endWait();
            quiesce();
        }
    }

    private static boolean isFinished(Message one) {
        return one.state == State.ACKED
                ? one.requested.contains(Kind.ACK)
                : one.state == State.DEAD
                        && (one.requested.contains(Kind.REJECT) || one.failures == ModelLeader.MAX_FAILURES);
    }

    private void step(List<Client> clients) {
        int number = random.nextInt(clients.size());
        int choice = random.nextInt(100);
        if (choice < 1) {
            clients.set(number, new Client()).close();
        } else if (choice < 4) {
            leader.advance(random.nextInt(random.nextInt(4) == 0 ? 150 : 40));
        } else if (choice < 10) {
            clients.get(number).session.endWait();
        } else if (choice < 25) {
            clients.get(number).request(false);
        } else if (choice < 40 && !leader.workers.isEmpty()) {
            leader.workers.get(random.nextInt(leader.workers.size())).deliver();
        } else {
            runOne();
        }
    }

    private void runOne() {
        Runnable next = (random.nextBoolean() ? tasks : leader.calls).poll();
        if (next != null) {
            next.run();
        }
    }

    private void quiesce() {
        while (!tasks.isEmpty() || !leader.calls.isEmpty()) {
            runOne();
        }
        assertThat(requests).as("every request is answered").allMatch(CompletableFuture::isDone);
        requests.forEach(CompletableFuture::join);
        requests.clear();
    }

    private final class Client {
        private final ShareSession session =
                new ShareSession(new ShareSession.Context(tasks::add, DeliveryWindow.UNLIMITED, () -> leader.now));
        private final Set<Message> received = new HashSet<>();
        private boolean isWaiting;
        private boolean isClosed;

        void close() {
            isClosed = true;
            session.close();
        }

        private boolean holds(Message one) {
            return one.state == State.LEASED && one.holder == this && one.isReceived;
        }

        void request(boolean acceptsAll) {
            if (isWaiting) {
                return;
            }
            isWaiting = true;
            Map<UUID, ShareSession.Source> sources = new LinkedHashMap<>();
            List<PartitionId> fetched =
                    PARTITIONS.stream().filter(any -> random.nextInt(4) > 0).toList();
            fetched.forEach(one -> sources.computeIfAbsent(one.topic(), this::source)
                    .partitions()
                    .set(one.number()));
            Map<Message, Kind> kinds = choose(acceptsAll);
            Set<PartitionId> invalid = kinds.keySet().stream()
                    .filter(one -> !holds(one))
                    .map(one -> one.partition)
                    .collect(Collectors.toSet());
            int faults = leader.faults;
            int most = acceptsAll ? 20 : random.nextInt(8);
            requests.add(session.exchange(sources, acknowledgements(kinds), most, 1 << 20)
                    .thenAccept(result -> {
                        assertThat(faults != leader.faults
                                        || invalid.containsAll(result.faults().keySet()))
                                .as("valid acknowledgements succeed")
                                .isTrue();
                        kinds.forEach((one, kind) ->
                                answered(one, kind, !result.faults().containsKey(one.partition)));
                        assertThat(fetched.containsAll(result.records().keySet()))
                                .isTrue();
                        List<Delivery> all = result.records().values().stream()
                                .flatMap(List::stream)
                                .toList();
                        assertThat(all).hasSizeLessThanOrEqualTo(most);
                        assertThat(all)
                                .as("a last delivery is alone")
                                .noneMatch(one -> all.size() > 1 && one.failures() == ModelLeader.MAX_FAILURES - 1);
                        result.records().forEach(this::receive);
                        isWaiting = false;
                    }));
        }

        private ShareSession.Source source(UUID topic) {
            return new ShareSession.Source(
                    topic,
                    ModelLeader.LEASE_NANOS,
                    ModelLeader.MAX_FAILURES,
                    new BitSet(),
                    line -> leader.new Worker(topic, this, line));
        }

        /** Chooses most of the received records, and sometimes one of another consumer. */
        private Map<Message, Kind> choose(boolean acceptsAll) {
            Map<Message, Kind> kinds = new LinkedHashMap<>();
            for (Message one : leader.messages) {
                if (random.nextInt(100) < (received.contains(one) ? 70 : 1)) {
                    Kind kind = acceptsAll ? Kind.ACK : KINDS.get(random.nextInt(KINDS.size()));
                    kinds.put(one, kind);
                    one.requested.add(kind);
                }
            }
            return kinds;
        }

        private void answered(Message one, Kind kind, boolean isStored) {
            if (isStored && kind == Kind.ACK) {
                assertThat(one.state).as("an acknowledged accept is stored").isEqualTo(State.ACKED);
            }
            if (!holds(one)) {
                received.remove(one);
            }
        }

        private void receive(PartitionId partition, List<Delivery> deliveries) {
            long previous = -1;
            for (Delivery delivery : deliveries) {
                assertThat(delivery.record().offset()).isGreaterThan(previous);
                previous = delivery.record().offset();
                Message one = leader.message(partition, previous);
                one.isReceived |= !isClosed && one.attempt == delivery.attempt();
                received.add(one);
                delivery.memory().close();
            }
        }
    }

    private static Map<PartitionId, List<Acknowledgement>> acknowledgements(Map<Message, Kind> kinds) {
        Map<PartitionId, List<Acknowledgement>> all = new LinkedHashMap<>();
        kinds.forEach((one, kind) -> {
            List<Acknowledgement> some = all.computeIfAbsent(one.partition, any -> new ArrayList<>());
            int last = some.size() - 1;
            boolean continues = last >= 0
                    && some.get(last).to() == one.offset
                    && some.get(last).kind() == kind;
            some.add(new Acknowledgement(continues ? some.remove(last).from() : one.offset, one.offset + 1, kind));
        });
        return all;
    }
}
