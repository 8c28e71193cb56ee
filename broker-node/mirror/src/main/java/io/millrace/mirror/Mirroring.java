package io.millrace.mirror;

import io.millrace.broker.leader.Retry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.broker.metadata.mirror.MirrorChanges;
import io.millrace.broker.metadata.mirror.MirrorCommands;
import io.millrace.broker.metadata.routing.CallPolicy;
import io.millrace.broker.metadata.routing.CallTarget;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.FailoverWarningsRequest;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.mirror.control.LinkPreview;
import io.millrace.mirror.control.LinkReport;
import io.millrace.mirror.control.LinkServices;
import io.millrace.mirror.control.Promotion;
import io.millrace.mirror.control.SourceProbe;
import io.millrace.mirror.copy.MirrorVerifier;
import io.millrace.mirror.source.MirrorSource;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.PartitionId;
import io.millrace.v1.AlterLinkRequest;
import io.millrace.v1.CreateLinkRequest;
import io.millrace.v1.DescribeLinkRequest;
import io.millrace.v1.LinkDescription;
import io.millrace.v1.LinkInfo;
import io.millrace.v1.PromoteTopicsRequest;
import io.millrace.v1.PromoteTopicsResponse;
import io.millrace.v1.VerifyMirrorRequest;
import io.millrace.v1.VerifyMirrorResponse;
import java.time.Duration;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * Links as front ends use them, on any broker. The front end checks the caller's rights. Thread safe; calls block, and fail
 * with a {@link FaultException}.
 */
public record Mirroring(LinkServices services, SourceProbe probe) {
    private static final Duration DESCRIBE_TIMEOUT = Duration.ofSeconds(15);
    private static final Duration VERIFY_TIMEOUT = Duration.ofSeconds(30);
    private static final Duration PROMOTE_TIMEOUT = Duration.ofSeconds(60);

    /** Time for which a comparison is repeated, because the source's partition may be getting a new leader. */
    private static final Duration SOURCE_ELECTION = Duration.ofSeconds(8);

    public Mirroring {
        services.commands()
                .router()
                .handlers()
                .register(
                        PeerServiceGrpc.getVerifyMirrorMethod(), (request, deadline) -> verifyHere(services, request));
    }

    /** Creates a link, unless the request is a dry run. Returns the topics that it will mirror. */
    public LinkDescription create(Namespace namespace, CreateLinkRequest request) {
        LinkEntry wanted = new LinkEntry(
                request.getName(),
                request.getSource(),
                "",
                namespace,
                request.getTopicsList(),
                request.getGroupsList(),
                request.getPrefix(),
                false);
        throwIf(MirrorChanges.creationFault(services.image(), wanted));
        LinkEntry link = wanted.withSourceClusterId(probe.clusterId(wanted));
        LinkDescription preview = new LinkPreview(services, link).describe(request.getDryRun());
        if (!request.getDryRun()) {
            var _ = services.metadata().changeMirrors(MirrorCommands.putLink(link, null));
        }
        return preview;
    }

    public List<LinkInfo> list() {
        return services.topics().partitions().currentImage("link").links().values().stream()
                .map(LinkReport::info)
                .toList();
    }

    public LinkDescription describe(DescribeLinkRequest request) {
        var _ = services.link(request.getName());
        return atController(DESCRIBE_TIMEOUT, leader -> leader.call(PeerServiceGrpc.getDescribeLinkMethod(), request));
    }

    /** Changes the fields that the request sets. */
    public LinkInfo alter(AlterLinkRequest request) {
        LinkEntry before = services.link(request.getName());
        LinkEntry next = new LinkEntry(
                before.name(),
                request.hasSource() ? request.getSource() : before.source(),
                before.sourceClusterId(),
                before.namespace(),
                request.hasTopics() ? request.getTopics().getPatternsList() : before.topics(),
                request.hasGroups() ? request.getGroups().getPatternsList() : before.groups(),
                before.prefix(),
                request.hasPaused() ? request.getPaused() : before.paused());
        throwIf(next.fault());
        if (!next.source().equals(before.source())) {
            requireSameCluster(next);
        }
        var _ = services.metadata().changeMirrors(MirrorCommands.putLink(next, before));
        return LinkReport.info(next);
    }

    private void requireSameCluster(LinkEntry link) {
        String found = probe.clusterId(link);
        if (!found.equals(link.sourceClusterId())) {
            throw Faults.invalid(
                    link.resource(),
                    "Source " + link.source() + " is cluster " + found + ", but the link copies from cluster "
                            + link.sourceClusterId() + ". Create another link for that cluster.");
        }
    }

    /** Deletes a link whose topics are all promoted. */
    public void delete(String name) {
        var _ = services.metadata()
                .changeMirrors(MirrorCommands.removeLink(services.link(name).name()));
    }

    /** Makes one attempt to promote topics. */
    public PromoteTopicsResponse promote(PromoteTopicsRequest request) {
        var _ = services.link(request.getLink());
        return atController(PROMOTE_TIMEOUT, leader -> leader.call(PeerServiceGrpc.getPromoteTopicsMethod(), request));
    }

    /** Makes topics writable without contacting the source. */
    public PromoteTopicsResponse failOver(PromoteTopicsRequest request) {
        PromoteTopicsResponse result = new Promotion(services, services.link(request.getLink()), request).failOver();
        return request.getAll()
                ? result.toBuilder().addAllWarnings(warnings(request.getLink())).build()
                : result;
    }

    /** Only the link's controller knows the source's topics. A failover is complete without it. */
    private List<String> warnings(String link) {
        FailoverWarningsRequest request =
                FailoverWarningsRequest.newBuilder().setLink(link).build();
        try {
            return atController(
                            DESCRIBE_TIMEOUT,
                            leader -> leader.call(PeerServiceGrpc.getFailoverWarningsMethod(), request))
                    .getWarningsList();
        } catch (FaultException e) {
            return List.of(LinkReport.unlistedWarning(e.fault().message()));
        }
    }

    /** Compares a part of a partition with its source, at the partition's leader. */
    public VerifyMirrorResponse verify(VerifyMirrorRequest request) {
        PartitionId id = Partitions.idOf(services.topic(request.getLink(), request.getTopic()), request.getPartition());
        Router router = services.commands().router();
        long deadline = services.nanos().getAsLong() + VERIFY_TIMEOUT.toNanos();
        return router.call(
                CallTarget.partition(id),
                CallPolicy.FAILOVER,
                PeerServiceGrpc.getVerifyMirrorMethod(),
                request,
                deadline);
    }

    private static VerifyMirrorResponse verifyHere(LinkServices services, VerifyMirrorRequest request) {
        LinkEntry link = services.link(request.getLink());
        Topic topic = services.topic(link.name(), request.getTopic());
        Place place = services.topics().partitions().place(topic, request.getPartition());
        try (MirrorSource source = services.open(link.name(), link.source())) {
            Retry retry = services.commands().router().retry(place.shard().id());
            long deadlineNanos = services.nanos().getAsLong() + SOURCE_ELECTION.toNanos();
            while (true) {
                try {
                    return MirrorVerifier.step(place, source, request, services.nanos());
                } catch (FaultException e) {
                    long leftNanos = deadlineNanos - services.nanos().getAsLong();
                    if (e.fault().code() != ErrorCode.SOURCE_UNAVAILABLE || leftNanos <= 0) {
                        throw e;
                    }
                    retry.await(leftNanos);
                }
            }
        }
    }

    private <T> T atController(Duration timeout, Router.Call<T> call) {
        Router router = services.commands().router();
        return router.await(
                router.deadline(timeout),
                scope -> router.atLeader(scope, CallTarget.METADATA, CallPolicy.FAILOVER, call));
    }

    private static void throwIf(@Nullable Fault fault) {
        if (fault != null) {
            throw fault.asException();
        }
    }
}
