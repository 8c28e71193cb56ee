package io.millrace.broker.start;

import io.millrace.broker.lifecycle.StartedParts;
import io.millrace.broker.metadata.replica.MetadataReplica;
import io.millrace.mirror.Mirroring;
import io.millrace.mirror.control.LinkController;
import io.millrace.mirror.control.LinkServices;
import io.millrace.mirror.control.PartitionStates;
import io.millrace.mirror.control.SourceProbe;
import io.millrace.mirror.source.SourceFiles;
import io.millrace.replication.Leadership;
import io.millrace.time.Time;
import java.util.concurrent.ScheduledExecutorService;

/**
 * The step that starts mirroring.
 *
 * @param whenRegistered starts the periodic work, once the broker is registered
 */
public record MirrorParts(Mirroring mirroring, Runnable whenRegistered) {
    public static MirrorParts start(Host host, ClusterRole role, CoreParts built) {
        StartedParts parts = host.parts();
        Time time = host.environment().time();
        SourceFiles sources = SourceFiles.in(host.config().mirrorSources(), host.topicConfigs(), time);
        LinkServices services = new LinkServices(
                built.core().topics(),
                sources,
                new PartitionStates(built.commands().router(), partition -> null),
                host.environment().random(),
                time,
                host.nanos());
        ScheduledExecutorService timers = parts.timers("links");
        LinkController controller =
                parts.add("link controller", new LinkController(services, () -> leaderTerm(role), host.metrics()));
        return new MirrorParts(
                new Mirroring(services, new SourceProbe(services, role::isReachable)), () -> controller.start(timers));
    }

    private static long leaderTerm(ClusterRole role) {
        MetadataReplica replica = role.own().metadata();
        Leadership leadership = replica == null ? null : replica.leadership();
        return leadership != null && leadership.leading() ? leadership.term() : 0;
    }
}
