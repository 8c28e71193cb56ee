package io.millrace.mirror.control;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.broker.leader.PeerHandlers;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.broker.metadata.link.Mirror;
import io.millrace.broker.metadata.mirror.MirrorChanges;
import io.millrace.broker.ops.Metrics;
import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import io.millrace.internal.v1.FailoverWarningsRequest;
import io.millrace.internal.v1.FailoverWarningsResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.v1.DescribeLinkRequest;
import io.millrace.v1.LinkDescription;
import io.millrace.v1.PromoteTopicsRequest;
import io.millrace.v1.PromoteTopicsResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.function.LongSupplier;

/**
 * Runs a {@link LinkWorker} for each link while this broker leads the metadata, and answers the calls that need one. It has
 * no state that the next leader would miss. Thread safe.
 */
public final class LinkController implements AutoCloseable {
    private static final Duration TICK = Duration.ofMillis(250);
    private static final Duration METRICS_INTERVAL = Duration.ofSeconds(5);
    private static final Duration FIRST_ROUND_PATIENCE = Duration.ofSeconds(3);

    private static final int MAX_TOPIC_SERIES = 1_000;

    /** A promotion occupies a thread for calls between brokers for many seconds. */
    private static final int MAX_PROMOTIONS = 4;

    private final LinkServices services;
    private final LongSupplier leaderTerm;
    private final Consumer<List<Metrics.Labelled>> lateRecords;
    private final Consumer<List<Metrics.Labelled>> positionsAges;
    private final Semaphore promotions = new Semaphore(MAX_PROMOTIONS);

    @GuardedBy("this")
    private final Map<String, LinkWorker> workers = new HashMap<>();

    /** Closed workers whose last round may still run. */
    @GuardedBy("this")
    private final List<LinkWorker> ending = new ArrayList<>();

    @GuardedBy("this")
    private boolean isClosed;

    /** @param leaderTerm returns the term in which this broker leads the metadata; 0: it does not */
    public LinkController(LinkServices services, LongSupplier leaderTerm, Metrics metrics) {
        this.services = services;
        this.leaderTerm = leaderTerm;
        this.lateRecords = metrics.gauges(
                "millrace.mirror.late.records",
                "Offsets that the source of a promoted topic has beyond its promotion offsets");
        this.positionsAges = metrics.gauges(
                "millrace.mirror.positions.age.seconds", "Time since a link last copied the offsets of all its groups");
        PeerHandlers handlers = services.commands().leaders().handlers();
        handlers.register(PeerServiceGrpc.getDescribeLinkMethod(), (request, deadline) -> describe(request));
        handlers.register(PeerServiceGrpc.getPromoteTopicsMethod(), (request, deadline) -> promote(request));
        handlers.register(PeerServiceGrpc.getFailoverWarningsMethod(), (request, deadline) -> warnings(request));
    }

    /** @param timers has two threads, since the metrics may wait for shards */
    public void start(ScheduledExecutorService timers) {
        var unused = timers.scheduleWithFixedDelay(this::refresh, 0, TICK.toMillis(), TimeUnit.MILLISECONDS);
        var unusedMetrics = timers.scheduleWithFixedDelay(
                this::publishMetrics, 0, METRICS_INTERVAL.toMillis(), TimeUnit.MILLISECONDS);
    }

    /** Replaces the worker of a link that has changed, and returns all workers. */
    private synchronized Map<String, LinkWorker> refresh() {
        long term = leaderTerm.getAsLong();
        Map<String, LinkEntry> links =
                isClosed || term == 0 ? Map.of() : services.image().links();
        for (LinkWorker worker : List.copyOf(workers.values())) {
            if (!worker.serves(links.get(worker.link().name()), term)) {
                workers.remove(worker.link().name());
                worker.close();
                ending.add(worker);
            }
        }
        ending.removeIf(LinkWorker::hasEnded);
        for (LinkEntry link : links.values()) {
            if (!workers.containsKey(link.name())) {
                LinkWorker worker = new LinkWorker(services, link, term);
                workers.put(link.name(), worker);
                worker.start();
            }
        }
        return Map.copyOf(workers);
    }

    private LinkWorker worker(String name) {
        LinkWorker worker = refresh().get(name);
        if (worker != null) {
            return worker;
        }
        var unused = leaderTerm.getAsLong() == 0 ? null : services.link(name);
        throw Faults.failed(ErrorCode.NOT_LEADER, "shard/0", "This broker does not lead the metadata.");
    }

    private LinkDescription describe(DescribeLinkRequest request) {
        LinkWorker worker = worker(request.getName());
        if (request.getAfter().isEmpty()) {
            worker.awaitFirstRound(FIRST_ROUND_PATIENCE);
        }
        ClusterImage image = services.image();
        LinkPage page = LinkPage.of(worker.link(), image, worker.view().source(), request);
        return report(worker, page.created()).describe(image, page, request.getWithPartitions());
    }

    private FailoverWarningsResponse warnings(FailoverWarningsRequest request) {
        LinkWorker worker = worker(request.getLink());
        worker.awaitFirstRound(FIRST_ROUND_PATIENCE);
        return FailoverWarningsResponse.newBuilder()
                .addAllWarnings(report(worker, List.of()).failoverWarnings(services.image()))
                .build();
    }

    private LinkReport report(LinkWorker worker, List<Topic> topics) {
        return new LinkReport(
                worker.link(),
                worker.view(),
                services.states().of(topics),
                services.time().millis());
    }

    private PromoteTopicsResponse promote(PromoteTopicsRequest request) {
        LinkWorker worker = worker(request.getLink());
        if (!promotions.tryAcquire()) {
            throw Faults.failed(
                    ErrorCode.OVERLOADED,
                    worker.link().resource(),
                    MAX_PROMOTIONS + " promotions are running. Try again, and name all topics in one command.");
        }
        try {
            return new Promotion(services, worker.link(), request).promote(worker);
        } finally {
            promotions.release();
        }
    }

    private void publishMetrics() {
        List<Metrics.Labelled> late = new ArrayList<>();
        List<Metrics.Labelled> ages = new ArrayList<>();
        refresh().forEach((name, worker) -> {
            List<Topic> all = MirrorChanges.topicsOf(services.image(), name);
            List<Topic> promoted = all.stream()
                    .filter(topic -> topic.mode().is(Mirror.State.PROMOTED))
                    .toList();
            LinkReport report = report(worker, promoted);
            // The late records are unknown until the source has responded.
            for (Topic topic : report.view().source() == null ? List.<Topic>of() : promoted) {
                Map<String, String> labels = Map.of("link", name, "topic", topic.name());
                late.add(Metrics.Labelled.in(topic.namespace(), labels, (double) report.lateOffsets(topic)));
            }
            if (promoted.size() < all.size() && !worker.link().groups().isEmpty()) {
                long ageMillis = Math.max(0, report.nowMillis() - report.view().positionsMillis());
                ages.add(Metrics.Labelled.in(worker.link().namespace(), Map.of("link", name), ageMillis / 1_000.0));
            }
        });
        lateRecords.accept(late.stream()
                .sorted(Comparator.comparingDouble(Metrics.Labelled::value).reversed())
                .limit(MAX_TOPIC_SERIES)
                .toList());
        positionsAges.accept(ages);
    }

    /** Waits for the workers, which must not read shards that are being closed. */
    @Override
    public synchronized void close() {
        isClosed = true;
        var unused = refresh();
        ending.forEach(LinkWorker::awaitEnd);
    }
}
