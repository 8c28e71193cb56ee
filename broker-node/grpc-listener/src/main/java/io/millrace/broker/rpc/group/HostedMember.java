package io.millrace.broker.rpc.group;

import com.google.common.util.concurrent.MoreExecutors;
import com.google.protobuf.ByteString;
import io.grpc.Context;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.core.Core;
import io.millrace.broker.forward.Forwarding;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.name.QualifiedName;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.Deadlines;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.error.ErrorCode;
import io.millrace.member.AssignedPartition;
import io.millrace.member.GroupMember;
import io.millrace.member.InProgress;
import io.millrace.member.MemberSettings;
import io.millrace.member.PartitionId;
import io.millrace.protocol.Faults;
import io.millrace.v1.ClaimPart;
import io.millrace.v1.ClaimRequest;
import io.millrace.v1.ClaimResponse;
import io.millrace.v1.ErrorDetail;
import io.millrace.v1.FetchPositionsRequest;
import io.millrace.v1.FetchPositionsResponse;
import io.millrace.v1.PositionResult;
import io.millrace.v1.SubscribeRequest;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongConsumer;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;

/**
 * The calls with which this broker acts as a group member for a client, with that client's rights. They outlast the client's
 * call, so that the member can leave. No method blocks, and no future fails: a fault is the result of each partition. Thread
 * safe.
 */
public final class HostedMember {
    /** A partition without a leader delays the other partitions of a call by at most this time. */
    private static final long CALL_SECONDS = 3;

    /** The parts of the broker that all hosted members use. */
    public record Host(
            Core core,
            PositionService positions,
            CommitWatches commits,
            @Nullable Forwarding forwarding,
            Executor blocking,
            ScheduledExecutorService timers,
            RandomGenerator random,
            Errors errors,
            Deadlines deadlines) {}

    private final Host host;
    private final Topic topic;
    private final ByteString topicId;
    private final SubscribeRequest request;
    private final QualifiedName groupName;
    private final QualifiedName topicName;
    private final Context client = Context.current().fork();

    /** Must be created in the handler of the client's call. */
    public HostedMember(Host host, Topic topic, SubscribeRequest request) {
        Callers.current().require(Operation.READ, Resource.group(request.getGroup()));
        this.host = host;
        this.topic = topic;
        this.topicId = IdBytes.of(topic.id());
        this.request = request;
        this.groupName = Callers.current().qualify(request.getGroup());
        this.topicName = Callers.current().qualify(topic.name());
    }

    /** Returns a member that is not started yet. */
    public GroupMember member(Supplier<Map<PartitionId, InProgress>> inProgress, Runnable onChange) {
        return new GroupMember(
                new HostedLink(host, client),
                new MemberSettings(
                        request.getGroup(),
                        List.of(topic.name()),
                        request.getFrom(),
                        "",
                        "grpc-read",
                        "",
                        0,
                        0,
                        false,
                        true),
                inProgress,
                onChange,
                MoreExecutors.newSequentialExecutor(host.timers()),
                host.timers(),
                host.deadlines().nanos(),
                host.deadlines().nanos(),
                host.random());
    }

    public boolean isOfTopic(AssignedPartition assigned) {
        return assigned.topicId().equals(topicId);
    }

    /**
     * Reports the offsets that Commit calls at this broker store for a partition. Returns what ends the watch.
     *
     * @param onCommit must not block
     */
    public Runnable watchCommits(AssignedPartition assigned, LongConsumer onCommit) {
        return host.commits()
                .add(
                        new CommitWatches.Key(
                                groupName, topicName, assigned.partition().partition(), assigned.epoch()),
                        onCommit);
    }

    /** Throws if the topic was deleted. A member without partitions has no fetch that would report it. */
    public void checkTopic() {
        if (host.core().partitions().image().topic(topic.id()) == null) {
            throw Faults.failed(ErrorCode.UNKNOWN_TOPIC, topic.resource(), "The topic was deleted.");
        }
    }

    /** Claims partitions, and returns their positions in the same order. */
    public CompletableFuture<List<PositionResult>> claim(ByteString memberId, List<AssignedPartition> partitions) {
        ClaimRequest.Builder claim =
                ClaimRequest.newBuilder().setGroup(request.getGroup()).setMemberId(memberId);
        partitions.forEach(assigned -> claim.addParts(ClaimPart.newBuilder()
                .setTopic(topic.name())
                .setPartition(assigned.partition().partition())
                .setOwnerEpoch(assigned.epoch())));
        return call(() -> host.positions().claimAtLeaders(claim.build()))
                .thenCompose(claims -> positions(partitions).thenApply(positions -> unlessRefused(claims, positions)))
                .exceptionally(failure -> failed(partitions, failure));
    }

    private static List<PositionResult> unlessRefused(ClaimResponse claims, List<PositionResult> positions) {
        return IntStream.range(0, positions.size())
                .mapToObj(i -> claims.getResults(i).hasError()
                        ? PositionResult.newBuilder()
                                .setError(claims.getResults(i).getError())
                                .build()
                        : positions.get(i))
                .toList();
    }

    /** Returns the committed positions of these partitions, in the same order. */
    public CompletableFuture<List<PositionResult>> positions(List<AssignedPartition> partitions) {
        FetchPositionsRequest.Builder query =
                FetchPositionsRequest.newBuilder().setGroup(request.getGroup()).setTopic(topic.name());
        partitions.forEach(assigned -> query.addPartitions(assigned.partition().partition()));
        return call(() -> host.positions().fetchAtLeaders(query.build()))
                .thenApply(FetchPositionsResponse::getResultsList)
                .exceptionally(failure -> failed(partitions, failure));
    }

    private <A> CompletableFuture<A> call(Supplier<CompletableFuture<A>> work) {
        Context.CancellableContext limited = client.withDeadlineAfter(CALL_SECONDS, TimeUnit.SECONDS, host.timers());
        return CompletableFuture.completedFuture(work)
                .thenComposeAsync(Supplier::get, limited.fixedContextExecutor(host.blocking()))
                .whenComplete((result, failure) -> limited.close());
    }

    private List<PositionResult> failed(List<AssignedPartition> partitions, Throwable failure) {
        ErrorDetail error = host.errors().detail(Waiting.faultOf(failure, topic.resource()));
        return Collections.nCopies(
                partitions.size(), PositionResult.newBuilder().setError(error).build());
    }
}
