package io.millrace.mirror.control;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.broker.controller.Controller;
import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.broker.metadata.replica.MetadataTerm;
import io.millrace.broker.periodic.TaskScheduler;
import io.millrace.protocol.Faults;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/** The {@link LinkWorker} of each link, in one term of the metadata's leader. Thread safe. */
final class LinkWorkers implements Controller {
    private final LinkServices services;
    private final MetadataTerm term;
    private final TaskScheduler scheduler;
    private final Consumer<LinkWorker> onClosed;

    @GuardedBy("this")
    private final Map<String, LinkWorker> workers = new HashMap<>();

    /** @param onClosed receives each worker that was closed, whose last round may still be running */
    LinkWorkers(LinkServices services, MetadataTerm term, TaskScheduler scheduler, Consumer<LinkWorker> onClosed) {
        this.services = services;
        this.term = term;
        this.scheduler = scheduler;
        this.onClosed = onClosed;
    }

    /** Replaces the worker of a link that has changed, and returns all workers. There are none after the term. */
    @CanIgnoreReturnValue
    synchronized Map<String, LinkWorker> refresh() {
        Map<String, LinkEntry> links = term.isCurrent() ? services.image().links() : Map.of();
        Map<String, Departures> departures = new HashMap<>();
        for (LinkWorker worker : List.copyOf(workers.values())) {
            if (!worker.link().equals(links.get(worker.link().name()))) {
                workers.remove(worker.link().name());
                worker.close();
                departures.put(worker.link().name(), worker.survey().departures());
                onClosed.accept(worker);
            }
        }
        for (LinkEntry link : links.values()) {
            if (!workers.containsKey(link.name())) {
                LinkWorker worker = new LinkWorker(
                        services, link, term, scheduler, departures.getOrDefault(link.name(), Departures.NONE));
                workers.put(link.name(), worker);
                worker.start();
            }
        }
        return Map.copyOf(workers);
    }

    /** Returns the worker of a link. Faults: NOT_LEADER, and those of {@link LinkServices#link}. */
    LinkWorker get(String name) {
        LinkWorker worker = refresh().get(name);
        if (worker != null) {
            return worker;
        }
        term.check();
        var _ = services.link(name);
        throw Faults.unavailable(LinkEntry.resource(name), "The link is starting. Try again.");
    }

    @Override
    public void stop() {
        refresh();
    }
}
