package io.millrace.it.faults.workload;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.Channel;
import com.rabbitmq.client.GetResponse;
import io.millrace.client.QueueDescription;
import io.millrace.client.QueueSummary;
import io.millrace.it.faults.testbed.Activity;
import io.millrace.it.faults.testbed.Deck;
import io.millrace.it.faults.testbed.Records;
import io.millrace.it.faults.testbed.Round;
import io.millrace.it.faults.testbed.Waits;
import io.millrace.it.faults.workload.FateLedger.Fate;
import io.millrace.management.PolicyDefinition;
import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Lets the messages of one AMQP queue after another die, and then ends the queue or its policy. Most queues have no route
 * for their dead letters before that, so the letters are certain to be pending. {@link FateLedger} checks the results.
 */
public final class EndingQueues extends Activity {
    private static final int MESSAGES = 6;

    private final FateLedger ledger = new FateLedger();

    /** The name of the dead-letter exchange, of its queue, and of the key that binds them from the start. */
    private final String dead;

    private enum Death {
        REJECT,
        TTL,
        DELIVERY_LIMIT
    }

    private enum End {
        DELETE,
        DELETE_ROUTED,
        EXPIRE,
        REMOVE_POLICY,
        CHANGE_POLICY
    }

    public EndingQueues(Round round, long seed) {
        super("ending-queues", round, seed);
        dead = round.name("dead");
    }

    @Override
    public void start() {
        startWriter(running -> {
            try (AmqpSteps steps = new AmqpSteps(testbed, random, running)) {
                steps.call("declare " + dead, channel -> {
                    channel.exchangeDeclare(dead, "direct", true);
                    channel.queueDeclare(dead, true, false, false, Map.of());
                    channel.queueBind(dead, dead, dead);
                });
                Deck<End> ends = new Deck<>(() -> List.of(End.values()), random);
                Deck<Death> deaths = new Deck<>(() -> List.of(Death.values()), random);
                for (int number = 0; running.getAsBoolean(); number++) {
                    new Life(steps, number, deaths.draw(), ends.draw()).run();
                    Waits.pause(500);
                }
            }
        });
    }

    /** One queue from its declaration to its deletion. Its name is also that of its policy, and is not used again. */
    private final class Life {
        private final AmqpSteps steps;
        private final String queue;
        private final Death death;
        private final End end;
        private int published;

        Life(AmqpSteps steps, int number, Death death, End end) {
            this.steps = steps;
            this.queue = round.name("ending-" + number + "-" + death + "-" + end);
            this.death = death;
            this.end = end;
        }

        void run() throws InterruptedException {
            // The policy comes first, so that no broker knows the queue without it.
            setPolicy(end == End.DELETE_ROUTED ? dead : queue, Map.of());
            steps.call("declare " + queue, channel -> channel.queueDeclare(queue, true, false, false, arguments()));
            if (publish(
                    death == Death.REJECT ? List.of(Fate.DEAD_LETTERED, Fate.ACKED) : List.of(Fate.DEAD_LETTERED))) {
                consume();
                countProgress();
                endRules();
            }
            steps.call("delete " + queue, channel -> channel.queueDelete(queue));
            removePolicy();
            steps.call("route the letters of " + queue, channel -> channel.queueBind(dead, dead, queue));
        }

        private Map<String, Object> arguments() {
            Map<String, Object> arguments =
                    new HashMap<>(Map.of("x-queue-type", "quorum", "x-overflow", "reject-publish"));
            arguments.put("x-dead-letter-strategy", end == End.DELETE_ROUTED ? "at-most-once" : "at-least-once");
            if (death != Death.REJECT) {
                arguments.put(death == Death.TTL ? "x-message-ttl" : "x-delivery-limit", 0);
            }
            return arguments;
        }

        private void endRules() throws InterruptedException {
            boolean staysOpen = end == End.REMOVE_POLICY || end == End.CHANGE_POLICY;
            boolean hasBacklog = death == Death.REJECT && publish(List.of(staysOpen ? Fate.WAITING : Fate.DROPPED));
            switch (end) {
                case EXPIRE ->
                    steps.until("await the expiry of " + queue, channel -> {
                        // A paused broker may still apply an earlier attempt to set the first policy.
                        setPolicy(queue, Map.of("expires", 1L));
                        return testbed.client().queues().list().stream()
                                .noneMatch(one -> one.name().equals(queue));
                    });
                case REMOVE_POLICY -> removePolicy();
                case CHANGE_POLICY -> setPolicy(dead, Map.of());
                case DELETE, DELETE_ROUTED -> {}
            }
            if (staysOpen && hasBacklog) {
                consume();
            }
        }

        private void setPolicy(String routingKey, Map<String, Object> more) throws InterruptedException {
            Map<String, Object> definition = new HashMap<>(more);
            definition.putAll(Map.of("dead-letter-exchange", dead, "dead-letter-routing-key", routingKey));
            PolicyDefinition policy = new PolicyDefinition(
                    PolicyDefinition.Kind.POLICY, queue, "^" + queue + "$", "queues", 0, definition);
            steps.call(
                    "set the policy " + queue,
                    channel -> testbed.client().policies().set(policy));
        }

        private void removePolicy() throws InterruptedException {
            steps.call(
                    "remove the policy " + queue,
                    channel -> testbed.client().policies().delete(PolicyDefinition.Kind.POLICY, queue));
        }

        /** Returns whether all messages were confirmed. It is not repeated, so the length of the log is then known. */
        private boolean publish(List<Fate> fates) throws InterruptedException {
            Map<String, Fate> messages = new LinkedHashMap<>();
            for (int i = 0; i < MESSAGES; i++) {
                Fate fate = fates.get(i % fates.size());
                messages.put(queue + " " + published++ + " " + fate, fate);
            }
            boolean isConfirmed = steps.attempt("publish to " + queue, channel -> {
                // A broker that does not know the queue yet would confirm the messages as unroutable.
                channel.queueDeclarePassive(queue);
                channel.confirmSelect();
                for (String message : messages.keySet()) {
                    channel.basicPublish("", queue, null, message.getBytes(UTF_8));
                }
                return channel.waitForConfirms(AmqpClients.TIMEOUT_MILLIS);
            });
            if (isConfirmed) {
                messages.forEach(ledger::confirmed);
            }
            return isConfirmed;
        }

        /** Settles messages until the queue shows that none is left, because a settlement has no reply. */
        private void consume() throws InterruptedException {
            steps.until("empty " + queue, channel -> {
                GetResponse got;
                while (death != Death.TTL && (got = channel.basicGet(queue, false)) != null) {
                    settle(
                            channel,
                            Records.text(got.getBody()),
                            got.getEnvelope().getDeliveryTag());
                }
                QueueDescription.Partition state =
                        testbed.client().queues().describe(queue).partitions().get(0);
                return state.problem().isEmpty() && state.logEnd() >= published && state.pending() == 0;
            });
        }

        private void settle(Channel channel, String message, long tag) throws IOException {
            if (message.endsWith(Fate.DEAD_LETTERED.name())) {
                channel.basicReject(tag, death == Death.DELIVERY_LIMIT);
            } else {
                ledger.acked(message);
                channel.basicAck(tag, false);
            }
        }
    }

    @Override
    public String verify() {
        eventually("the fate of every confirmed message")
                .pollInterval(Duration.ofSeconds(1))
                .untilAsserted(() -> {
                    List<QueueSummary> queues = testbed.client().queues().list();
                    assertThat(queues)
                            .map(QueueSummary::name)
                            .contains(dead)
                            .noneMatch(name -> name.contains(".deleted-"));
                    Set<String> letters = queues.stream()
                            .filter(one -> one.name().equals(dead))
                            .flatMap(one -> Records.readAll(testbed.client(), one.topic()).stream())
                            .map(record -> Records.text(record.value()))
                            .collect(Collectors.toSet());
                    Records.assertNone("confirmed messages", ledger.violations(letters));
                });
        assertThat(ledger.counts()).containsKey(Fate.DEAD_LETTERED);
        return ledger.counts().toString();
    }
}
