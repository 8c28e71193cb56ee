package io.millrace.mirror.control;

import com.google.common.collect.Maps;
import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.broker.metadata.mirror.MirrorChanges;
import io.millrace.broker.metadata.mirror.MirrorCommands;
import io.millrace.broker.metadata.replica.MetadataTerm;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.periodic.PeriodicTasks;
import io.millrace.broker.periodic.TaskFailures;
import io.millrace.broker.periodic.TaskScheduler;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.mirror.site.QueueCopy;
import io.millrace.mirror.source.Answers;
import io.millrace.mirror.source.MirrorSource;
import io.millrace.mirror.source.SourceCluster;
import io.millrace.mirror.source.SourcePartition;
import io.millrace.mirror.source.SourceSettings;
import io.millrace.protocol.Faults;
import java.time.Duration;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Supplier;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Controls one link in one term of the metadata's leader. A task of its own runs a round every few seconds, so a source
 * that does not respond delays no other link. Every step may be repeated. Thread safe.
 */
final class LinkWorker implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(LinkWorker.class);

    private static final Duration ROUND = Duration.ofSeconds(5);

    /** Time between two rounds that also read the settings of all topics and groups. */
    private static final Duration FULL_ROUND = Duration.ofSeconds(25);

    /** A round waits for the promotions before it, whose calls all have deadlines. */
    private static final Duration ROUND_PATIENCE = Duration.ofHours(1);

    private static final Duration END_PATIENCE = Duration.ofSeconds(2);

    private final LinkServices services;
    private final LinkEntry link;
    private final MetadataTerm term;
    private final MirrorSource source;
    private final GroupSurvey survey;
    private final GroupCopy groups;
    private final QueueCopy queues;

    private final PeriodicTasks rounds;
    private final TaskFailures failures;

    private final TaskScheduler scheduler;

    private final CompletableFuture<Boolean> firstRound = new CompletableFuture<>();
    private final CompletableFuture<Boolean> closed = new CompletableFuture<>();
    private volatile CompletableFuture<?> sourceClosed = new CompletableFuture<>();

    /**
     * The end of the last turn that was requested. Rounds and promotions take turns, because a round could otherwise overwrite the
     * final offsets of a promotion with older ones.
     */
    private final AtomicReference<CompletableFuture<Boolean>> lastTurn =
            new AtomicReference<>(CompletableFuture.completedFuture(true));

    /** Written by the holder of the turn. */
    private volatile LinkView view;

    /** Whether the last request for the source's topics has failed. */
    private volatile boolean isSourceLost;

    private long fullRoundNanos;

    /** @param departures those that the link's previous worker has seen */
    LinkWorker(LinkServices shared, LinkEntry link, MetadataTerm term, TaskScheduler scheduler, Departures departures) {
        this.services = shared.in(term);
        this.link = link;
        this.term = term;
        this.source = services.open(link.name(), link.source());
        this.survey = new GroupSurvey(services.target(), link, source, departures);
        this.groups = new GroupCopy(services, link, term.number());
        this.queues = new QueueCopy(services.queues(), source, link.prefix());
        this.rounds = scheduler.newTasks();
        this.failures = scheduler.failures("link-rounds");
        this.scheduler = scheduler;
        this.view = LinkView.initial(services.time().millis());
        this.fullRoundNanos = services.nanos().getAsLong();
    }

    void start() {
        rounds.every(
                failures.task(),
                Duration.ZERO,
                ROUND,
                () -> inTurn(ROUND_PATIENCE, () -> {
                    round();
                    return true;
                }));
    }

    /** Returns the services of this worker, which change the metadata only in its term. */
    LinkServices services() {
        return services;
    }

    MetadataTerm term() {
        return term;
    }

    LinkEntry link() {
        return link;
    }

    MirrorSource source() {
        return source;
    }

    GroupSurvey survey() {
        return survey;
    }

    LinkView view() {
        return view;
    }

    private void round() {

        try {
            long now = services.nanos().getAsLong();
            boolean isFull = now - fullRoundNanos >= 0;
            LinkPlan plan = syncTopics(isFull);
            fullRoundNanos = isFull ? now + FULL_ROUND.toNanos() : fullRoundNanos;
            watchEnds(plan);
            report(syncGroups(plan, isFull));
        } catch (FaultException e) {
            report(e.fault().message());
        } catch (RuntimeException e) {
            view = view.withProblem("Unexpected error. See the log of the broker that leads the metadata.");
            throw new IllegalStateException("Unexpected error in link " + link.name() + ": " + e, e);
        } finally {
            firstRound.complete(true);
        }
    }

    private void report(String problem) {
        if (!closed.isDone() && term.isCurrent()) {
            if (!problem.isEmpty() && failures.failed(link.name(), problem)) {
                LOG.warn("Link {} has a problem, and will retry: {}", link.name(), problem);
            } else if (problem.isEmpty() && failures.succeeded(link.name())) {
                LOG.info("Link {} has recovered", link.name());
            }
        }
        view = view.withProblem(problem);
    }

    /** Reads the source's topics, and returns how they compare with the mirrors. Needs the turn. */
    LinkPlan plan() {
        ItemResult<SourceCluster> listed = ItemResult.attempt(source::cluster);
        isSourceLost = listed.fault() != null;
        SourceCluster cluster = listed.get();
        if (!cluster.id().equals(link.sourceClusterId())) {
            var _ = link.paused()
                    ? null
                    : services.metadata().changeMirrors(MirrorCommands.putLink(link.withPaused(true), link));
            throw Faults.failed(
                    ErrorCode.SOURCE_UNAVAILABLE,
                    link.resource(),
                    "Source " + link.source() + " is now cluster " + cluster.id()
                            + ", but the link copies from cluster " + link.sourceClusterId()
                            + ". The link is paused. Correct the source's file, and resume the link. If the source was"
                            + " replaced or restored from a backup, fail the topics over or delete them, and create another link.");
        }
        return new LinkPlan(link, services.image(), cluster).withNamed(source::topics);
    }

    /**
     * Returns those of some missing topics that the link is going to create. It queries the source, which may have got them
     * since the last round. A link that has lost its source, or is paused and has no mirror, expects none.
     */
    List<String> expected(Namespace namespace, List<String> names) {
        List<String> wanted = names.stream()
                .map(name -> link.sourceName(namespace.qualify(name)))
                .filter(Objects::nonNull)
                .toList();
        if (wanted.isEmpty()
                || isSourceLost
                || (link.paused()
                        && MirrorChanges.topicsOf(services.image(), link.name()).stream()
                                .noneMatch(topic -> topic.mode().isMirrored()))) {
            return List.of();
        }
        SourceCluster known = view.source();
        return source.topics(wanted).topics().values().stream()
                .map(topic -> known == null ? topic : known.topics().getOrDefault(topic.name(), topic))
                .filter(topic -> !LinkPlan.details(topic).getIsMirror())
                .map(topic -> link.target(topic.name()).name())
                .toList();
    }

    /**
     * Creates, updates and stops mirrors, and copies their queues. Needs the turn.
     *
     * @return the plan after the changes
     */
    LinkPlan syncTopics(boolean readsAllSettings) {
        LinkPlan plan = plan();
        Set<String> names = new HashSet<>();
        plan.pending().stream()
                .filter(topic -> plan.obstacle(topic).isEmpty())
                .forEach(topic -> names.add(topic.name()));
        mirroring(plan).forEach(topic -> names.add(LinkPlan.origin(topic).name()));
        Map<String, SourceSettings> settings =
                new HashMap<>(readsAllSettings ? Map.of() : Maps.filterKeys(view.settings(), names::contains));
        // The cached settings of a pending topic may be those of a deleted one.
        plan.pending().forEach(topic -> settings.remove(topic.name()));
        names.removeAll(settings.keySet());
        Answers<String, SourceSettings> read =
                names.isEmpty() ? new Answers<>(Map.of(), Map.of()) : source.settings(names);
        settings.putAll(read.values());
        Map<String, String> problems =
                new HashMap<>(new TopicSync(services, source, plan, new Answers<>(settings, read.problems())).run());
        LinkPlan after = new LinkPlan(link, services.image(), plan.source());
        if (!link.paused()) {
            copyQueues(after).forEach(problems::putIfAbsent);
        }
        view = view.withTopics(plan.source(), problems, settings);
        return after;
    }

    /** Returns why queues were not copied, by the names of their topics at the source. Needs the turn. */
    Map<String, String> copyQueues(LinkPlan plan) {
        return queues.copy(mirroring(plan).stream()
                .filter(topic -> !topic.isPending())
                .map(topic -> new QueueCopy.Pair(topic, Objects.requireNonNull(plan.sourceOf(topic))))
                .toList());
    }

    private static List<Topic> mirroring(LinkPlan plan) {
        return plan.topics().stream()
                .filter(topic -> topic.mode().isMirroring() && plan.sourceOf(topic) != null)
                .toList();
    }

    /** The ends show the lag of a paused link, writes after a promotion, and for how long a source has been idle. */
    private void watchEnds(LinkPlan plan) {
        List<SourcePartition> partitions = plan.watchedPartitions();
        view = view.withEnds(view.ends().only(partitions));
        var _ = bounds(partitions);
    }

    /** Reads offsets at the source, and notes the ends. Needs the turn. */
    Answers<SourcePartition, MirrorSource.Bounds> bounds(List<SourcePartition> partitions) {
        Answers<SourcePartition, MirrorSource.Bounds> bounds =
                partitions.isEmpty() ? new Answers<>(Map.of(), Map.of()) : source.bounds(partitions);
        view = view.withEnds(view.ends()
                .with(
                        bounds.values(),
                        services.time().millis(),
                        services.nanos().getAsLong()));
        return bounds;
    }

    /** Returns what could not be copied; empty: nothing. */
    private String syncGroups(LinkPlan plan, boolean isFull) {
        List<Topic> live = mirroring(plan).stream()
                .filter(topic -> topic.state() == Topic.State.LIVE)
                .toList();
        if (live.isEmpty()) {
            view = view.withGroups(
                    null,
                    link.paused() ? view.positionsMillis() : services.time().millis());
            return "";
        }
        GroupSides read = survey.read(
                plan, view.ends(), isFull || view.groups() == null ? GroupSurvey.Scope.ALL : GroupSurvey.Scope.OFFSETS);
        if (link.paused()) {
            view = view.withGroups(read, view.positionsMillis());
            return "";
        }
        Map<String, Fault> faults = copyGroups(plan, live, read);
        GroupSides sides = read.afterCopy(
                read.source().isEmpty() ? read.target() : survey.readTarget(plan, GroupSurvey.Scope.OFFSETS), faults);
        String problem = sides.problem(LinkPlan.sourceNames(live));
        view = view.withGroups(sides, problem.isEmpty() ? services.time().millis() : view.positionsMillis());
        return problem;
    }

    /** Returns the faults of the groups that were not copied. Needs the turn. */
    Map<String, Fault> copyGroups(LinkPlan plan, List<Topic> topics, GroupSides sides) {
        return groups.copy(plan, topics, sides, source::cluster);
    }

    /** Runs work after all earlier turns. Faults: OVERLOADED if those take too long. */
    <T> T inTurn(Duration patience, Supplier<T> work) {
        CompletableFuture<Boolean> turn = new CompletableFuture<>();
        CompletableFuture<Boolean> previous = lastTurn.getAndSet(turn);
        try {
            if (!await(previous, patience)) {
                String problem = view.problem();
                throw Faults.failed(
                        ErrorCode.OVERLOADED,
                        link.resource(),
                        problem.isEmpty() ? "The link is still waiting for its source. Try again." : problem);
            }
            return work.get();
        } finally {
            // A turn that has timed out must not let the next one pass those before it.
            var _ = previous.thenAccept(turn::complete);
        }
    }

    /** Waits for a time, unless the worker is closed. */
    void pause(long nanos) {
        await(closed, Duration.ofNanos(nanos));
    }

    /** Waits for a limited time until the view has the results of a round. */
    void awaitFirstRound(Duration patience) {
        await(firstRound, patience);
    }

    @CanIgnoreReturnValue
    private boolean await(CompletableFuture<?> event, Duration timeout) {
        try {
            return services.commands().router().clock().await(event, timeout.toNanos());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw Faults.failed(ErrorCode.STOPPING, link.resource(), "The broker is stopping.", e);
        }
    }

    /** Ends the running round at its next request to the source. Does not block; called once. */
    @Override
    public void close() {
        closed.complete(true);
        rounds.stop();
        // The source may have to wait for a request before it closes.
        sourceClosed = scheduler.runOnce(failures.task(), source::close);
    }

    boolean hasEnded() {
        return rounds.awaitEnd(Duration.ZERO) && sourceClosed.isDone();
    }

    /** Waits for the last round of a closed worker, and interrupts it if it takes long. */
    void awaitEnd() {
        if (!rounds.awaitEnd(END_PATIENCE)) {
            rounds.interrupt();
            var _ = rounds.awaitEnd(END_PATIENCE);
        }
        var _ = ItemResult.attempt(() -> await(sourceClosed, END_PATIENCE));
    }
}
