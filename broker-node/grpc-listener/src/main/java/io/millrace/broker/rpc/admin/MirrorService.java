package io.millrace.broker.rpc.admin;

import com.google.common.base.Ascii;
import io.grpc.stub.StreamObserver;
import io.millrace.broker.access.Audit;
import io.millrace.broker.access.Change;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.link.LinkEntry;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.Unary;
import io.millrace.mirror.Mirroring;
import io.millrace.protocol.Faults;
import io.millrace.v1.AlterLinkRequest;
import io.millrace.v1.CreateLinkRequest;
import io.millrace.v1.DeleteLinkRequest;
import io.millrace.v1.DeleteLinkResponse;
import io.millrace.v1.DescribeLinkRequest;
import io.millrace.v1.LinkDescription;
import io.millrace.v1.LinkInfo;
import io.millrace.v1.ListLinksRequest;
import io.millrace.v1.ListLinksResponse;
import io.millrace.v1.MirrorServiceGrpc;
import io.millrace.v1.PromoteTopicsRequest;
import io.millrace.v1.PromoteTopicsResponse;
import io.millrace.v1.VerifyMirrorRequest;
import io.millrace.v1.VerifyMirrorResponse;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/**
 * The gRPC service for links. It checks the caller's rights, the formats and the sizes of lists, audits changes, and
 * passes the requests to {@link Mirroring}.
 */
public final class MirrorService extends MirrorServiceGrpc.MirrorServiceImplBase {
    private static final int MAX_PATTERNS = 1_000;
    private static final int MAX_TOPICS = 10_000;

    /** A longer list of topics would leave no room for the result in an entry of the audit log. */
    private static final int MAX_AUDITED_LIST = 500;

    private final Mirroring mirroring;
    private final Supplier<ClusterImage> image;
    private final Errors errors;

    public MirrorService(Mirroring mirroring, Supplier<ClusterImage> image, Errors errors) {
        this.mirroring = mirroring;
        this.image = image;
        this.errors = errors;
    }

    @Override
    public void createLink(CreateLinkRequest request, StreamObserver<LinkDescription> responses) {
        Unary.answer(responses, errors, () -> {
            Change change = change();
            checkPatterns(request.getName(), request.getTopicsList(), request.getGroupsList());
            Supplier<LinkDescription> create =
                    () -> mirroring.create(Callers.current().namespace(), request);
            return request.getDryRun()
                    ? create.get()
                    : change.with("mirror create " + request.getName() + " source=" + request.getSource() + " topics="
                                    + request.getTopicsList() + " groups=" + request.getGroupsList() + " prefix="
                                    + request.getPrefix())
                            .get(create);
        });
    }

    @Override
    public void listLinks(ListLinksRequest request, StreamObserver<ListLinksResponse> responses) {
        Unary.answer(responses, errors, () -> {
            Callers.current().require(Operation.MONITOR, Resource.CLUSTER);
            return ListLinksResponse.newBuilder().addAllLinks(mirroring.list()).build();
        });
    }

    @Override
    public void describeLink(DescribeLinkRequest request, StreamObserver<LinkDescription> responses) {
        Unary.answer(responses, errors, () -> {
            Callers.current().require(Operation.MONITOR, Resource.CLUSTER);
            return mirroring.describe(request);
        });
    }

    @Override
    public void alterLink(AlterLinkRequest request, StreamObserver<LinkInfo> responses) {
        Unary.answer(responses, errors, () -> {
            Change change = change();
            List<String> topics = request.getTopics().getPatternsList();
            List<String> groups = request.getGroups().getPatternsList();
            checkPatterns(request.getName(), topics, groups);
            return change.with("mirror alter " + request.getName()
                            + (request.hasSource() ? " source=" + request.getSource() : "")
                            + (request.hasTopics() ? " topics=" + topics : "")
                            + (request.hasGroups() ? " groups=" + groups : "")
                            + (request.hasPaused() ? " paused=" + request.getPaused() : ""))
                    .get(() -> mirroring.alter(request));
        });
    }

    @Override
    public void deleteLink(DeleteLinkRequest request, StreamObserver<DeleteLinkResponse> responses) {
        Unary.answer(responses, errors, () -> {
            change().with("mirror delete " + request.getName()).run(() -> mirroring.delete(request.getName()));
            return DeleteLinkResponse.getDefaultInstance();
        });
    }

    @Override
    public void promoteTopics(PromoteTopicsRequest request, StreamObserver<PromoteTopicsResponse> responses) {
        Unary.answer(responses, errors, () -> promotion("promote", request, mirroring::promote));
    }

    @Override
    public void failOverTopics(PromoteTopicsRequest request, StreamObserver<PromoteTopicsResponse> responses) {
        Unary.answer(responses, errors, () -> promotion("failover", request, mirroring::failOver));
    }

    private PromoteTopicsResponse promotion(
            String command, PromoteTopicsRequest request, Function<PromoteTopicsRequest, PromoteTopicsResponse> work) {
        Change change = change();
        String resource = LinkEntry.resource(request.getLink());
        AdminService.requireAtMost(MAX_TOPICS, request.getTopicsCount(), "topics", resource);
        if (request.getAll() != request.getTopicsList().isEmpty()) {
            throw Faults.invalid(resource, "Specify either a list of topics or all topics.");
        }
        return change.with("mirror " + command + " " + request.getLink() + " topics="
                        + (request.getAll()
                                ? "all"
                                : Ascii.truncate(request.getTopicsList().toString(), MAX_AUDITED_LIST, "..."))
                        + (request.getAcceptDifferences() ? " accept-differences" : ""))
                .getItems(
                        () -> work.apply(request),
                        response -> audited(response, topic -> isDecided(request.getLink(), topic)));
    }

    /** @param isDecided whether a topic becomes writable without a further request */
    static List<Audit.Result> audited(PromoteTopicsResponse response, Predicate<String> isDecided) {
        List<Audit.Result> results = new ArrayList<>();
        response.getPromotedList()
                .forEach(topic -> results.add(Audit.Result.allowed("topic " + topic.getName() + " is writable")));
        for (PromoteTopicsResponse.Blocker blocker : response.getBlockersList()) {
            results.add(new Audit.Result(
                    isDecided.test(blocker.getTopic()) ? Audit.Outcome.UNKNOWN : Audit.Outcome.FAILED,
                    "topic " + blocker.getTopic() + " is blocked: " + blocker.getReason(),
                    ""));
        }
        return results;
    }

    private boolean isDecided(String linkName, String topicName) {
        ClusterImage now = image.get();
        LinkEntry link = now.links().get(linkName);
        Topic topic = link == null ? null : now.topic(link.namespace().qualify(topicName));
        return topic != null && topic.mode().isPromoting();
    }

    @Override
    public void verifyMirror(VerifyMirrorRequest request, StreamObserver<VerifyMirrorResponse> responses) {
        Unary.answer(responses, errors, () -> {
            var _ = administer(Operation.DESCRIBE);
            if (request.getFromOffset() < 0) {
                throw Faults.invalid(LinkEntry.resource(request.getLink()), "from_offset must not be negative.");
            }
            return mirroring.verify(request);
        });
    }

    private Change change() {
        return administer(Operation.ALTER);
    }

    private Change administer(Operation operation) {
        return Callers.current().administer(operation, Resource.CLUSTER, false);
    }

    private static void checkPatterns(String link, List<String> topics, List<String> groups) {
        AdminService.requireAtMost(MAX_PATTERNS, topics.size(), "topics", LinkEntry.resource(link));
        AdminService.requireAtMost(MAX_PATTERNS, groups.size(), "groups", LinkEntry.resource(link));
    }
}
