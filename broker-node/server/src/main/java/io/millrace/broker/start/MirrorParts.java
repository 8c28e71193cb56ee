package io.millrace.broker.start;

import io.millrace.broker.lifecycle.StartedParts;
import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.broker.periodic.PeriodicTasks;
import io.millrace.kafka.source.KafkaConnector;
import io.millrace.mirror.Mirroring;
import io.millrace.mirror.control.LinkController;
import io.millrace.mirror.control.LinkServices;
import io.millrace.mirror.control.PartitionStates;
import io.millrace.mirror.control.SourceProbe;
import io.millrace.mirror.control.TargetReads;
import io.millrace.mirror.copy.MirrorFetchers;
import io.millrace.mirror.source.MirrorSource;
import io.millrace.mirror.source.SourceFiles;
import io.millrace.time.Time;
import java.util.function.Function;

/**
 * The step that starts mirroring.
 *
 * @param whenRegistered starts the periodic work, once the broker is registered
 */
public record MirrorParts(Mirroring mirroring, Runnable whenRegistered) {
    public static MirrorParts start(Host host, ClusterRole role, CoreParts built) {
        StartedParts parts = host.parts();
        Time time = host.environment().time();
        SourceFiles sources =
                new SourceFiles(host.config().mirrorSources(), new KafkaConnector(), host.topicConfigs(), time);
        Function<LinkEntry, MirrorSource> open = link -> sources.open(
                link.source(), LinkServices.query(built.core().partitions().image(), link.name()));
        MirrorFetchers fetchers = parts.add(
                "mirror fetchers", new MirrorFetchers(built.core(), open, host.metrics(), host.scheduler(), time));
        LinkServices services = new LinkServices(
                built.core().topics(),
                built.core().queues().admin(),
                built.core().groups(),
                sources,
                new PartitionStates(built.router(), built.core().partitions(), fetchers::progress),
                new TargetReads(built.router(), built.core().partitions(), host.topicConfigs()),
                host.environment().random(),
                time,
                host.nanos());
        PeriodicTasks tasks = host.newTasks("link tasks");
        LinkController controller = parts.add(
                "link controller",
                new LinkController(services, role.metadataLeadership(), host.scheduler(), host.metrics()));
        return new MirrorParts(new Mirroring(services, new SourceProbe(services)), () -> {
            controller.start(tasks);
            fetchers.start();
        });
    }
}
