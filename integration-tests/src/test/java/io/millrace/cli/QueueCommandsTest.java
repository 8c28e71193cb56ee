package io.millrace.cli;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.millrace.client.Header;
import io.millrace.client.MessagePage;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import io.millrace.client.QueueInspector;
import io.millrace.client.QueueWorker;
import io.millrace.management.ExchangeMessage;
import io.millrace.management.QueueStatistics;
import io.millrace.testing.FullStage;
import io.millrace.testing.Nightly;
import io.millrace.testkit.MillraceExtension;
import io.millrace.testkit.Sandbox;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.extension.ExtendWith;

/** Work queues from the command line, with a real broker. */
@Timeout(120)
@ExtendWith(MillraceExtension.class)
@FullStage
class QueueCommandsTest {
    private FakeTerminal fake = new FakeTerminal();

    private String run(Sandbox millrace, int exitCode, String... args) {
        String[] all = new String[args.length + 2];
        System.arraycopy(args, 0, all, 0, args.length);
        all[args.length] = "--bootstrap";
        all[args.length + 1] = millrace.bootstrap();
        fake = new FakeTerminal();
        assertThat(Main.run(fake.plain(), all)).as(fake.err()).isEqualTo(exitCode);
        return fake.out();
    }

    @Test
    void aCommandIsRunForEachMessageAndItsExitCodeDecides(Sandbox millrace) {
        String topic = millrace.topic("signups");
        String queue = millrace.name("emails");
        try (Producer producer = millrace.client().newProducer()) {
            for (String name : List.of("ada", "bob", "cid")) {
                producer.send(ProducerRecord.of(topic, name.getBytes(UTF_8), ("to " + name).getBytes(UTF_8))
                                .withHeaders(List.of(Header.of("source-page", "home"))))
                        .join();
            }
        }
        assertThat(run(millrace, 0, "queue", "create", queue, "--topic", topic, "--from-start", "--retry-delay", "0"))
                .isEqualTo("created queue " + queue + " on topic " + topic + "\n");
        assertThat(run(millrace, 5, "queue", "create", queue, "--topic", topic)).isEmpty();
        assertThat(run(millrace, 0, "queue", "list")).contains(queue, topic, "live");
        assertThat(run(millrace, 0, "queue", "describe", queue))
                .endsWith("\n\npending 3 messages, dead 0 messages\nready 3 messages, unacked 0 messages\n");
        run(millrace, 0, "queue", "browse", queue);
        assertThat(fake.err()).contains("Only messages that wait for a retry", "ready 3 messages");
        assertThat(run(millrace, 0, "consume", "--queue", queue).lines())
                .containsExactlyInAnyOrder("to ada", "to bob", "to cid");
        run(millrace, 2, "consume", topic, "--queue", queue);
        run(millrace, 2, "consume");
        run(millrace, 6, "consume", "--queue", "absent");

        String script = "read line; echo \"$MILLRACE_KEY $line $MILLRACE_HEADER_source_page $MILLRACE_ATTEMPT\";"
                + " [ $MILLRACE_KEY != bob ] || exit 65; [ $MILLRACE_KEY != cid ] || [ $MILLRACE_ATTEMPT = 2 ]";
        assertThat(run(millrace, 0, "work", queue, "--exec", script, "--max", "3")
                        .lines())
                .contains("ada to ada home 1", "cid to cid home 1", "cid to cid home 2");
        assertThat(fake.err()).contains("2 messages done, 1 dead");

        run(millrace, 0, "work", queue, "--exec", script, "--until-empty");
        assertThat(fake.err()).isEqualTo("0 messages done\n");

        assertThat(run(millrace, 0, "queue", "browse", queue, "--dead"))
                .contains("bob", "exit code 65: bob to bob home 1");
        assertThat(run(millrace, 0, "queue", "describe", queue)).contains("pending 0 messages, dead 1 message");
        run(millrace, 0, "queue", "pause", queue);
        assertThat(run(millrace, 0, "queue", "explain", queue)).contains("queue-paused");
        assertThat(run(millrace, 0, "queue", "list")).contains("paused");
        run(millrace, 0, "queue", "resume", queue);
        assertThat(run(millrace, 0, "queue", "redrive", queue, "--reason", "65", "--dry-run"))
                .isEqualTo("queue " + queue + ": 1 dead message would be retried\n");
        run(millrace, 5, "queue", "delete", queue);
        assertThat(run(millrace, 0, "queue", "purge", queue, "--dead", "--dry-run"))
                .isEqualTo("queue " + queue + ": 1 dead message would be purged\n");
        assertThat(run(millrace, 0, "queue", "redrive", queue, "--rate", "10"))
                .isEqualTo("queue " + queue + ": 1 dead message will be retried\n");
        assertThat(run(millrace, 2, "queue", "purge", queue)).isEmpty();
        assertThat(run(millrace, 0, "queue", "purge", queue, "--yes"))
                .isEqualTo("queue " + queue + ": 1 message purged\n");
        assertThat(run(millrace, 2, "queue", "rewind", queue)).isEmpty();
        assertThat(run(millrace, 0, "queue", "rewind", queue, "--to", "start")).contains("up to 3");
        assertThat(run(millrace, 0, "queue", "park", queue, "--key", "ada", "--reason", "ill"))
                .isEqualTo("queue " + queue + ": ada is parked\n");
        assertThat(run(millrace, 0, "queue", "describe", queue)).contains("PARKED KEY", "ada", "ill");
        assertThat(run(millrace, 0, "queue", "unpark", queue, "--key", "ada"))
                .isEqualTo("queue " + queue + ": ada is released\n");
        assertThat(run(millrace, 2, "queue", "postpone", queue, "0", "0")).isEmpty();
        run(millrace, 5, "queue", "postpone", queue, "0", "0", "--cancel");
        assertThat(fake.err()).contains("was not published with a delay");
        assertThat(run(millrace, 0, "queue", "delete", queue, "--force", "--yes"))
                .isEqualTo("deleted queue " + queue + "\n");
        run(millrace, 6, "work", queue, "--exec", "true");
    }

    @Test
    @Nightly
    void delayedMessagesCountAsReadyOnlyWhileTheQueueIsInactive(Sandbox millrace) {
        String topic = millrace.topic("reminders", 1);
        String queue = millrace.name("reminders");
        run(millrace, 0, "queue", "create", queue, "--topic", topic);
        run(millrace, 0, "queue", "pause", queue);
        try (Producer producer = millrace.client().newProducer()) {
            ProducerRecord record = ProducerRecord.of(topic, new byte[] {'k'}, new byte[1]);
            List.of(record, record, record.deliveredAfter(Duration.ofHours(6)))
                    .forEach(one -> producer.send(one).join());
        }
        awaitCounts(millrace, queue, "ready 3 messages");
        QueueWorker worker = millrace.client().work(queue).handle(message -> {});
        try (worker) {
            awaitCounts(millrace, queue, "ready 2 messages");
        }
        awaitCounts(millrace, queue, "ready 3 messages");
        assertThat(fake.out()).as("the delayed message has no reason").containsPattern("waiting .* -\n");
    }

    private void awaitCounts(Sandbox millrace, String queue, String counts) {
        await().atMost(Duration.ofMinutes(1)).untilAsserted(() -> {
            run(millrace, 0, "queue", "browse", queue);
            assertThat(fake.err()).contains(counts);
        });
    }

    private int runOnTerminal(Sandbox millrace, String answer, String command) {
        fake = new FakeTerminal();
        return Main.run(
                fake.with(answer, Map.of(), true), (command + " --bootstrap " + millrace.bootstrap()).split(" ", -1));
    }

    @Test
    void deletionsNeedAConfirmation(Sandbox millrace) {
        String queue = millrace.name("guarded");
        String topic = millrace.topic("shared");
        String discard = "queue dead " + queue + " --discard";
        String delete = "queue delete " + queue + " --delete-topic";
        run(millrace, 0, "queue", "create", queue, "--topic", topic);

        assertThat(runOnTerminal(millrace, "no", discard)).isOne();
        assertThat(runOnTerminal(millrace, "", discard + " --yes")).isZero();
        run(millrace, 2, "queue", "dead", queue, "--discard");
        assertThat(runOnTerminal(millrace, "", delete)).isOne();
        assertThat(fake.err()).contains(topic, "Nothing was deleted");
        assertThat(runOnTerminal(millrace, queue, delete)).isZero();

        run(millrace, 0, "queue", "create", queue, "--topic", millrace.topic("scripted"));
        run(millrace, 2, "queue", "delete", queue, "--delete-topic");
        run(millrace, 0, "queue", "delete", queue, "--delete-topic", "--yes");
    }

    private String command(Sandbox millrace, int exitCode, String line) {
        return run(millrace, exitCode, line.replace('\'', '"').split(" ", -1));
    }

    private static long ready(Sandbox millrace, String queue) {
        QueueStatistics counts = millrace.client().amqpQueues().describe(queue).statistics();
        return counts == null ? -1 : counts.ready();
    }

    private static void awaitReady(Sandbox millrace, String queue, long messages) {
        await().atMost(Duration.ofMinutes(1)).until(() -> ready(millrace, queue) == messages);
    }

    @Test
    void aReturnThatRepeatsTheWorkOfOthersNamesThemAndAsks(Sandbox millrace) {
        String topic = millrace.topic("signups", 1);
        String emails = millrace.name("emails");
        String billing = millrace.name("billing");
        String group = millrace.name("audit");
        String letters = millrace.name("letters");
        command(millrace, 0, "queue create " + letters + " --create-topic");
        command(
                millrace,
                0,
                "queue create " + emails + " --topic " + topic + " --max-failures 1 --dead-letters " + letters);
        command(millrace, 0, "queue create " + billing + " --topic " + topic);
        try (Producer producer = millrace.client().newProducer()) {
            producer.send(ProducerRecord.of(topic, "ada".getBytes(UTF_8), new byte[1]))
                    .join();
        }
        command(millrace, 0, "consume " + topic + " --group " + group + " --max 1");
        run(millrace, 0, "work", emails, "--exec", "exit 65", "--max", "1");
        awaitReady(millrace, letters, 1);

        command(millrace, 2, "queue return " + letters);
        assertThat(fake.err()).contains("queue " + billing + "; group " + group, "--yes");
        assertThat(runOnTerminal(millrace, "no", "queue return " + letters)).isOne();
        assertThat(ready(millrace, billing)).isOne();

        assertThat(command(millrace, 0, "queue return " + letters + " --yes")).contains("1 dead message returned");
        awaitReady(millrace, billing, 2);
    }

    @Test
    void aDryRunShowsAllEffectsAndChangesNothing(Sandbox millrace) {
        String exchange = millrace.name("failed");
        String source = millrace.name("source");
        String letters = millrace.name("source.dead");
        String binding = exchange + " --queue " + letters + " --key " + source;
        command(millrace, 0, "exchange declare " + exchange + " --type direct --auto-delete");
        command(millrace, 0, "queue declare " + source + " --arguments {'x-dead-letter-exchange':'" + exchange + "'}");
        command(millrace, 0, "queue declare " + letters);
        command(millrace, 0, "exchange bind " + binding);

        for (String change : List.of(
                "exchange unbind " + binding,
                "exchange delete " + exchange,
                "queue delete " + letters + " --delete-topic")) {
            assertThat(command(millrace, 0, change + " --dry-run"))
                    .contains(
                            "Deletes the auto-delete direct exchange " + exchange + ".",
                            "Removes the binding from " + exchange + " to queue " + letters,
                            "The dead letters of queue " + source + " would be dropped");
        }
        command(millrace, 5, "exchange delete " + exchange + " --if-unused --dry-run");
        assertThat(millrace.client().exchanges().bindingsTo(letters)).hasSize(1);

        command(millrace, 0, "exchange unbind " + binding);
        assertThat(fake.err()).contains("Deletes the auto-delete", "queue " + source + " would be dropped");
        String policy = "policy set " + source + " ^none$ {'dead-letter-exchange':'" + exchange + "'}";
        command(millrace, 0, policy);
        assertThat(fake.err()).contains(exchange + " does not exist");
        assertThat(command(millrace, 0, policy + " --priority 1 --dry-run")).contains("Replaces policy " + source);
    }

    @Test
    void rewoundMessagesAreReadyWithoutAConsumer(Sandbox millrace) {
        String queue = millrace.name("rewound");
        command(millrace, 0, "queue declare " + queue);
        for (int i = 0; i < 4; i++) {
            millrace.client().exchanges().publish(new ExchangeMessage("", queue, Map.of(), new byte[1]));
        }
        assertThat(millrace.client().amqpQueues().purge(queue)).isEqualTo(4);
        millrace.client().exchanges().publish(new ExchangeMessage("", queue, Map.of(), new byte[1]));

        command(millrace, 0, "queue rewind " + queue + " --to offset:1");
        awaitReady(millrace, queue, 4);
        assertThat(millrace.client()
                        .queues()
                        .inspect(queue)
                        .browse(QueueInspector.View.READY, new MessagePage.Position(0, 0), 10)
                        .messages())
                .hasSize(4);
        assertThat(command(millrace, 0, "queue delete " + queue + " --dry-run")).contains("has 4 ready");
        assertThat(command(millrace, 0, "queue purge " + queue + " --dry-run")).contains("4 messages");
        assertThat(command(millrace, 0, "queue purge " + queue + " --yes")).contains("4 messages");
        awaitReady(millrace, queue, 0);
    }
}
