package io.millrace.cli.demo;

import io.millrace.cli.output.Figures;
import io.millrace.cli.output.Progress;
import io.millrace.cli.output.Style;
import io.millrace.cli.output.Table;
import io.millrace.client.ClientConfig;
import io.millrace.client.Consumer;
import io.millrace.client.ConsumerRecord;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerConfig;
import io.millrace.client.ProducerRecord;
import io.millrace.client.StartAt;
import io.millrace.client.TopicPartition;
import java.io.IOException;
import java.io.PrintStream;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.OffsetDateTime;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** The demo as a sequence of chapters, each with checks. For one thread. */
public final class Demo {
    private static final String TOPIC = "flights";
    private static final String GROUP = "demo";
    private static final int PARTITIONS = 6;
    private static final int SHOWN_ORIGINS = 8;
    private static final Duration POLL = Duration.ofMillis(200);
    private static final io.millrace.client.Replay ALL_EVENTS = io.millrace.client.Replay.of(TOPIC);

    private final Console console;
    private final Flights flights;
    private final DemoBroker broker;
    private final Checklist checks;

    /**
     * The output of the demo.
     *
     * @param terminal whether lines may be overwritten
     */
    public record Console(PrintStream out, Style style, boolean terminal, LongSupplier nanos) {
        void chapter(String title) {
            out.println();
            out.println(style.strong(title));
        }

        void say(String text) {
            out.println("  " + text);
        }

        Progress progress(String what) {
            return new Progress(out, terminal, nanos, what);
        }
    }

    Demo(Console console, Flights flights, DemoBroker broker) {
        this.console = console;
        this.flights = flights;
        this.broker = broker;
        this.checks = new Checklist(console.out(), console.style());
    }

    /** Runs the chapters. The broker is still running afterwards. */
    Checklist run() throws IOException, InterruptedException {
        startBroker();
        try (MillraceClient client = Millrace.connect(config())) {
            createTopic(client);
            append(client);
            Replay whole = replayFromStart(client, "Replay from the beginning");
            showTopOrigins(whole);
            replayFromTime(client);
            replayOneKey(
                    client,
                    whole.seen().isEmpty()
                            ? Optional.empty()
                            : Optional.of(whole.seen().get(0)));
            readAsGroupThroughKill(client);
            replayFromStart(client, "Replay after the crash");
        }
        return checks;
    }

    /** Adds data for a broker that is kept. */
    void addExhibits() throws IOException, InterruptedException {
        console.chapter("Add a group with lag and a queue with dead messages");
        try (MillraceClient client = Millrace.connect(config())) {
            new Exhibits(client, flights.events()).create();
        }
        console.say("group " + Exhibits.GROUP + " and queue " + Exhibits.QUEUE + " read the topic " + Exhibits.TOPIC);
    }

    /**
     * Returns a configuration with long timeouts: the demo shows durability, not deadlines, and may run on a busy
     * machine.
     */
    private ClientConfig config() {
        return ClientConfig.builder()
                .bootstrap(broker.address())
                .clientId("millrace-demo")
                .requestTimeout(Duration.ofMinutes(1))
                .build();
    }

    private void startBroker() throws IOException, InterruptedException {
        console.chapter("Start a broker");
        Duration took = broker.start();
        console.say("process " + broker.pid() + " listens on " + broker.address() + ", ready after "
                + Figures.duration(took));
        console.say("data    " + broker.dataDirectory());
        console.say("metrics " + broker.metricsUrl());
    }

    private void createTopic(MillraceClient client) {
        console.chapter("Create a topic");
        client.admin().createTopic(NewTopic.of(TOPIC, PARTITIONS));
        console.say(TOPIC + ": " + PARTITIONS
                + " partitions; records with the same key go to the same partition, in order");
    }

    private void append(MillraceClient client) throws IOException {
        console.chapter("Append " + Figures.count(flights.events().size())
                + " events, keyed by origin, with their original timestamps");
        AtomicLong acknowledged = new AtomicLong();
        AtomicReference<@Nullable MillraceException> failure = new AtomicReference<>();
        Progress progress = console.progress("events");
        try (Producer producer = client.newProducer(ProducerConfig.defaults())) {
            int sent = 0;
            for (Flight flight : flights.events()) {
                producer.send(record(flight), (metadata, error) -> {
                    if (error == null) {
                        acknowledged.incrementAndGet();
                    } else {
                        failure.compareAndSet(null, error);
                    }
                });
                if (++sent % 1024 == 0) {
                    progress.update(
                            acknowledged.get(),
                            (double) acknowledged.get() / flights.events().size());
                }
            }
            producer.flush();
        }
        Duration took = progress.elapsed();
        progress.clear();
        MillraceException error = failure.get();
        if (error != null) {
            throw new IOException("an event was not acknowledged: " + error.getMessage(), error);
        }
        console.say(speed(acknowledged.get(), flights.bytes(), took));
        checks.equal("events acknowledged after fsync:", FlightFacts.EVENTS, acknowledged.get());
    }

    private static ProducerRecord record(Flight flight) {
        return new ProducerRecord(
                TOPIC,
                null,
                flight.timestampMillis(),
                flight.origin().getBytes(StandardCharsets.UTF_8),
                flight.json(),
                List.of());
    }

    private Replay replayFromStart(MillraceClient client, String title) {
        console.chapter(title);
        Replay replay = new Replay(flights, flight -> true);
        readToEnd(client, ALL_EVENTS, replay);
        checks.equal("events:", FlightFacts.EVENTS, replay.events());
        checks.equal("total delay in minutes:", FlightFacts.DELAY_SUM_MINUTES, replay.delaySumMinutes());
        checks.equal("origins:", FlightFacts.ORIGINS, replay.origins());
        checks.none("each origin's events match the file in order, content and timestamp", replay.problem());
        return replay;
    }

    private void showTopOrigins(Replay replay) {
        Table table = new Table("origin", ">partition", ">events", ">mean delay");
        List<Replay.Seen> seen = replay.seen();
        for (Replay.Seen each : seen.subList(0, Math.min(SHOWN_ORIGINS, seen.size()))) {
            table.row(
                    each.origin(),
                    each.partition(),
                    Figures.count(each.events()),
                    String.format(Locale.ROOT, "%.1f min", (double) each.delaySumMinutes() / each.events()));
        }
        console.out().println();
        table.lines("    ", console.style()).forEach(console.out()::println);
        console.out().println();
        FlightFacts.topOrigins()
                .forEach((origin, events) -> checks.equal(
                        "events from " + origin + ":",
                        events,
                        seen.stream()
                                .filter(each -> each.origin().equals(origin))
                                .mapToLong(Replay.Seen::events)
                                .sum()));
    }

    private void replayFromTime(MillraceClient client) {
        console.chapter("Replay from " + FlightFacts.LATER);
        OffsetDateTime time = OffsetDateTime.parse(FlightFacts.LATER);
        long timeMillis = time.toInstant().toEpochMilli();
        Replay replay = new Replay(flights, flight -> flight.timestampMillis() >= timeMillis);
        readToEnd(client, ALL_EVENTS.from(StartAt.time(time.toInstant())), replay);
        checks.equal("events since that time:", FlightFacts.EVENTS_LATER, replay.events());
        checks.none("each origin's events are in file order", replay.problem());
    }

    private void replayOneKey(MillraceClient client, Optional<Replay.Seen> largest) {
        if (largest.isEmpty()) {
            return;
        }
        String origin = largest.get().origin();
        TopicPartition partition = new TopicPartition(TOPIC, largest.get().partition());
        console.chapter("Replay one key: " + origin + ", reading only partition " + partition.partition());
        Replay replay = new Replay(flights, flight -> flight.origin().equals(origin));
        readToEnd(client, ALL_EVENTS.partitions(partition.partition()), replay);
        checks.equal("events from " + origin + ":", replay.expected(), replay.events());
        checks.none("the events are in file order", replay.problem());
    }

    /** Returns a consumer that fails if the broker stays unreachable. */
    private static Consumer newConsumer(MillraceClient client) {
        return client.newConsumer(client.config().consumer().toBuilder()
                .troubleTimeout(Duration.ofMinutes(1))
                .build());
    }

    private void readToEnd(MillraceClient client, io.millrace.client.Replay range, Replay replay) {
        Progress progress = console.progress("events");
        long records = 0;
        long bytes = 0;
        try (Consumer consumer = newConsumer(client)) {
            consumer.replay(range);
            while (!consumer.progress().isCaughtUp()) {
                for (ConsumerRecord record : consumer.poll(POLL)) {
                    replay.accept(record);
                    byte[] value = record.value();
                    records++;
                    bytes += value == null ? 0 : value.length;
                }
                progress.update(records, -1);
            }
        }
        Duration took = progress.elapsed();
        progress.clear();
        console.say(speed(records, bytes, took));
    }

    private void readAsGroupThroughKill(MillraceClient client) throws IOException, InterruptedException {
        console.chapter("Consume as group '" + GROUP + "', and kill the broker halfway");
        Replay replay = new Replay(flights, flight -> true);
        long half = flights.events().size() / 2;
        try (Consumer consumer = newConsumer(client)) {
            readAsGroup(consumer, replay, half);
            console.say(Figures.count(replay.events()) + " events read and committed");
            long pid = broker.pid();
            broker.kill();
            console.say("kill -9 " + pid);
        }
        Duration took = broker.start();
        console.say("restarted as process " + broker.pid() + " with the same data directory, ready after "
                + Figures.duration(took));
        long before = replay.events();
        try (Consumer consumer = newConsumer(client)) {
            readAsGroup(consumer, replay, Long.MAX_VALUE);
        }
        console.say("a second group member resumed from the committed offsets and read the remaining "
                + Figures.count(replay.events() - before) + " events");
        checks.equal("events delivered to the group exactly once:", FlightFacts.EVENTS, replay.events());
        checks.none("each origin's events are in file order, despite the crash", replay.problem());
    }

    /** Commits records before they count, so that those that have counted are not read again after a crash. */
    private static void readAsGroup(Consumer consumer, Replay replay, long enough) {
        consumer.replay(ALL_EVENTS.group(GROUP));
        while (!consumer.progress().isCaughtUp() && replay.events() < enough) {
            List<ConsumerRecord> records = consumer.poll(POLL);
            consumer.commit();
            records.forEach(replay::accept);
        }
    }

    private static String speed(long events, long bytes, Duration took) {
        return Figures.count(events) + " events, " + Figures.bytes(bytes) + ", in " + Figures.duration(took) + ": "
                + Figures.rate(events, took) + ", " + Figures.byteRate(bytes, took);
    }
}
