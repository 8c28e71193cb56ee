package io.millrace.broker.rpc.fetch;

import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.error.Fault;
import io.millrace.error.FaultCodec;
import io.millrace.replay.Bookmarks;
import io.millrace.replay.Bound;
import io.millrace.replay.CompactionGaps;
import io.millrace.replay.ReplayPlan;
import io.millrace.replay.ReplayPlanner;
import io.millrace.replay.Span;
import io.millrace.v1.ClaimPart;
import io.millrace.v1.ClaimRequest;
import io.millrace.v1.ClaimResponse;
import io.millrace.v1.ClaimResult;
import io.millrace.v1.ErrorDetail;
import io.millrace.v1.ListOffsetsRequest;
import io.millrace.v1.ListOffsetsResponse;
import io.millrace.v1.Mark;
import io.millrace.v1.OffsetAnswer;
import io.millrace.v1.OffsetQuery;
import io.millrace.v1.ReadRequest;
import io.millrace.v1.StartPoint;
import io.millrace.v1.SubscribeRequest;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.Function;

/**
 * Finds where a subscription starts in each partition; for a group it claims the partitions.
 *
 * @param offsets answers requests for offsets, at any leader
 * @param claims claims partitions, at any leader
 */
record SubscribeStart(
        Function<ListOffsetsRequest, ListOffsetsResponse> offsets,
        Function<ClaimRequest, ClaimResponse> claims,
        InstantSource clock) {
    /**
     * The member id of all subscriptions, which have none of their own. A later claim fences a subscription by the
     * epoch.
     */
    private static final UUID NO_MEMBER = new UUID(0, 0);

    /** Without a group, the offset and the owner epoch are 0. */
    private static final ClaimResult UNCLAIMED = ClaimResult.getDefaultInstance();

    static final StartPoint END = Bound.END.point();

    /** The partitions of a subscription, at their start. */
    record Started(ReplayPlan plan, List<SubscribedPartition> partitions) {}

    /** Makes the calls, and throws the first partition's fault, if any. */
    Started of(Topic topic, ReadRequest request, List<Integer> numbers) {
        SubscribeRequest base = request.getBase();
        ReplayPlanner planner = new ReplayPlanner(
                topic.name(),
                IdBytes.of(topic.id()),
                topic.partitions().size(),
                false,
                clock,
                (some, query) -> lookUp(topic.name(), some, query));
        Bound from = ReadRequests.from(request);
        Bound to = ReadRequests.to(request);
        planner.check(from, to);
        Map<Integer, ClaimResult> claimed = claim(base, numbers);
        Map<Integer, Mark> committed = new HashMap<>();
        claimed.forEach((number, claim) -> committed.put(
                number, CompactionGaps.marked(Bookmarks.mark(claim.getPosition(), -1), claim.getHorizon())));
        ReplayPlan plan = planner.plan(numbers, claimed.isEmpty() ? from : new Bound.Committed(committed), to)
                .ordered(topic.name(), topic.splits(), to);
        return new Started(
                plan,
                plan.spans().stream()
                        .map(span -> new SubscribedPartition(
                                span,
                                claimed.getOrDefault(span.partition(), UNCLAIMED)
                                        .getOwnerEpoch()))
                        .toList());
    }

    /** Starts partitions that were added to the topic, at their first offset or else the group's. */
    List<SubscribedPartition> added(SubscribeRequest request, List<Integer> numbers) {
        Map<Integer, ClaimResult> claimed =
                claim(request.toBuilder().clearFrom().build(), numbers);
        return numbers.stream()
                .map(number -> {
                    ClaimResult claim = claimed.getOrDefault(number, UNCLAIMED);
                    return new SubscribedPartition(
                            Span.endless(number, claim.getPosition(), claim.getHorizon()), claim.getOwnerEpoch());
                })
                .toList();
    }

    List<OffsetAnswer> find(String topic, List<Integer> numbers, StartPoint point) {
        return lookUp(topic, numbers, OffsetQuery.newBuilder().setPoint(point).build());
    }

    private List<OffsetAnswer> lookUp(String topic, List<Integer> numbers, OffsetQuery query) {
        ListOffsetsRequest.Builder queries = ListOffsetsRequest.newBuilder();
        numbers.forEach(
                number -> queries.addQueries(query.toBuilder().setTopic(topic).setPartition(number)));
        List<OffsetAnswer> answers = offsets.apply(queries.build()).getAnswersList();
        answers.forEach(answer -> check(answer.hasError(), answer.getError()));
        return answers;
    }

    private Map<Integer, ClaimResult> claim(SubscribeRequest request, List<Integer> numbers) {
        if (request.getGroup().isEmpty()) {
            return Map.of();
        }
        ClaimRequest.Builder claim =
                ClaimRequest.newBuilder().setGroup(request.getGroup()).setMemberId(IdBytes.of(NO_MEMBER));
        if (request.hasFrom()) {
            claim.setStart(request.getFrom());
        }
        numbers.forEach(number -> claim.addParts(
                ClaimPart.newBuilder().setTopic(request.getTopic()).setPartition(number)));
        List<ClaimResult> results = claims.apply(claim.build()).getResultsList();
        Map<Integer, ClaimResult> claimed = new HashMap<>();
        for (int i = 0; i < numbers.size(); i++) {
            ClaimResult result = results.get(i);
            check(result.hasError(), result.getError());
            claimed.put(numbers.get(i), result);
        }
        return claimed;
    }

    private static void check(boolean isFailed, ErrorDetail error) {
        if (isFailed) {
            throw explained(FaultCodec.decode(error)).asException();
        }
    }

    /**
     * Adds what the status text of a stream lacks: the partition of an offset, and the way out of a redirect. It may not help to
     * follow a redirect, since other partitions can have other leaders.
     */
    static Fault explained(Fault fault) {
        String message = fault.message();
        if (fault.detail() instanceof Fault.Leader) {
            message += " To subscribe at any broker, omit the metadata 'millrace-forward: false'.";
        } else if (fault.detail() instanceof Fault.OffsetRange) {
            message = fault.resource() + ": " + message;
        }
        return new Fault(fault.code(), message, fault.resource(), fault.effect(), fault.detail());
    }
}
