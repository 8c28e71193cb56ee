package io.millrace.mirror.control;

import io.millrace.broker.controller.ControllerRuntime;
import io.millrace.broker.leader.PeerHandlers;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.link.Mirror;
import io.millrace.broker.metadata.mirror.MirrorChanges;
import io.millrace.broker.metadata.replica.MetadataLeadership;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.ops.Metrics;
import io.millrace.broker.periodic.PeriodicTasks;
import io.millrace.broker.periodic.TaskScheduler;
import io.millrace.error.ErrorCode;
import io.millrace.internal.v1.ExpectedTopicsRequest;
import io.millrace.internal.v1.ExpectedTopicsResponse;
import io.millrace.internal.v1.FailoverWarningsRequest;
import io.millrace.internal.v1.FailoverWarningsResponse;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.protocol.Faults;
import io.millrace.v1.DescribeLinkRequest;
import io.millrace.v1.LinkDescription;
import io.millrace.v1.PromoteTopicsRequest;
import io.millrace.v1.PromoteTopicsResponse;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Semaphore;
import java.util.function.Consumer;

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

    /** So does a lookup of topics at a source that has just stopped responding. */
    private static final int MAX_LOOKUPS = 2;

    private final LinkServices services;
    private final ControllerRuntime<LinkWorkers> runtime;
    private final Consumer<List<Metrics.Labelled>> lateRecords;
    private final Consumer<List<Metrics.Labelled>> positionsAges;
    private final Semaphore promotions = new Semaphore(MAX_PROMOTIONS);
    private final Semaphore lookups = new Semaphore(MAX_LOOKUPS);

    /** Closed workers whose last round may still run. */
    private final Set<LinkWorker> ending = ConcurrentHashMap.newKeySet();

    public LinkController(
            LinkServices services, MetadataLeadership leadership, TaskScheduler scheduler, Metrics metrics) {
        this.services = services;
        this.runtime =
                new ControllerRuntime<>(leadership, term -> new LinkWorkers(services, term, scheduler, this::ending));
        this.lateRecords = metrics.gauges(
                "millrace.mirror.late.records",
                "Offsets that the source of a promoted topic has beyond its promotion offsets");
        this.positionsAges = metrics.gauges(
                "millrace.mirror.positions.age.seconds", "Time since a link last copied the offsets of all its groups");
        PeerHandlers handlers = services.commands().router().handlers();
        handlers.registerNested(PeerServiceGrpc.getDescribeLinkMethod(), (request, deadline) -> describe(request));
        handlers.registerNested(PeerServiceGrpc.getPromoteTopicsMethod(), (request, deadline) -> promote(request));
        handlers.registerNested(PeerServiceGrpc.getFailoverWarningsMethod(), (request, deadline) -> warnings(request));
        handlers.registerNested(PeerServiceGrpc.getExpectedTopicsMethod(), (request, deadline) -> expected(request));
    }

    public void start(PeriodicTasks tasks) {
        tasks.every("links", Duration.ZERO, TICK, runtime.task(LinkWorkers::refresh));
        tasks.every("link-metrics", Duration.ZERO, METRICS_INTERVAL, this::publishMetrics);
    }

    private void ending(LinkWorker worker) {
        ending.removeIf(LinkWorker::hasEnded);
        ending.add(worker);
    }

    private LinkWorker worker(String name) {
        return runtime.require().get(name);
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

    private ExpectedTopicsResponse expected(ExpectedTopicsRequest request) {
        Collection<LinkWorker> workers = runtime.require().refresh().values();
        if (!lookups.tryAcquire()) {
            throw Faults.unavailable("link", "The links are looking up other topics. Try again.");
        }
        try {
            ExpectedTopicsResponse.Builder response = ExpectedTopicsResponse.newBuilder();
            workers.forEach(worker -> response.addAllTopics(
                    worker.expected(new Namespace(request.getNamespace()), request.getTopicsList())));
            return response.build();
        } finally {
            lookups.release();
        }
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
            return new Promotion(worker.services(), worker.link(), request).promote(worker);
        } finally {
            promotions.release();
        }
    }

    private void publishMetrics() {
        List<Metrics.Labelled> late = new ArrayList<>();
        List<Metrics.Labelled> ages = new ArrayList<>();
        runtime.current().map(LinkWorkers::refresh).orElse(Map.of()).forEach((name, worker) -> {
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
    public void close() {
        runtime.close();
        ending.forEach(LinkWorker::awaitEnd);
    }
}
