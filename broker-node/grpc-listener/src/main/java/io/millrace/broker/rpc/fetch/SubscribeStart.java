package io.millrace.broker.rpc.fetch;

import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.error.Fault;
import io.millrace.error.FaultCodec;
import io.millrace.v1.ClaimPart;
import io.millrace.v1.ClaimRequest;
import io.millrace.v1.ClaimResponse;
import io.millrace.v1.ClaimResult;
import io.millrace.v1.ErrorDetail;
import io.millrace.v1.ListOffsetsRequest;
import io.millrace.v1.ListOffsetsResponse;
import io.millrace.v1.OffsetAnswer;
import io.millrace.v1.OffsetQuery;
import io.millrace.v1.StartPoint;
import io.millrace.v1.SubscribeRequest;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.UUID;
import java.util.function.Function;

/**
 * Finds where a subscription starts in each partition; for a group it claims the partitions.
 *
 * @param offsets answers requests for offsets, at any leader
 * @param claims claims partitions, at any leader
 */
record SubscribeStart(
        Function<ListOffsetsRequest, ListOffsetsResponse> offsets, Function<ClaimRequest, ClaimResponse> claims) {
    /**
     * The member id of all subscriptions, which have none of their own. A later claim fences a subscription by the
     * epoch.
     */
    private static final UUID NO_MEMBER = new UUID(0, 0);

    static final StartPoint END = StartPoint.newBuilder().setEnd(true).build();

    /**
     * Returns the partitions with their start offsets. Blocks as the calls do; throws the first partition's fault, if
     * any.
     */
    List<SubscribedPartition> of(SubscribeRequest request, List<Integer> numbers) {
        return request.getGroup().isEmpty() ? found(request, numbers) : claimed(request, numbers);
    }

    List<Long> find(String topic, List<Integer> numbers, StartPoint point) {
        ListOffsetsRequest.Builder queries = ListOffsetsRequest.newBuilder();
        numbers.forEach(number -> queries.addQueries(
                OffsetQuery.newBuilder().setTopic(topic).setPartition(number).setPoint(point)));
        List<OffsetAnswer> answers = offsets.apply(queries.build()).getAnswersList();
        answers.forEach(answer -> check(answer.hasError(), answer.getError()));
        return answers.stream().map(OffsetAnswer::getOffset).toList();
    }

    private List<SubscribedPartition> found(SubscribeRequest request, List<Integer> numbers) {
        List<Long> ends = ends(request, numbers);
        List<Long> starts = find(request.getTopic(), numbers, request.hasFrom() ? request.getFrom() : END);
        List<SubscribedPartition> begun = new ArrayList<>();
        for (int i = 0; i < numbers.size(); i++) {
            begun.add(new SubscribedPartition(numbers.get(i), 0, starts.get(i), ends.get(i)));
        }
        return begun;
    }

    private List<SubscribedPartition> claimed(SubscribeRequest request, List<Integer> numbers) {
        ClaimRequest.Builder claim =
                ClaimRequest.newBuilder().setGroup(request.getGroup()).setMemberId(IdBytes.of(NO_MEMBER));
        if (request.hasFrom()) {
            claim.setStart(request.getFrom());
        }
        numbers.forEach(number -> claim.addParts(
                ClaimPart.newBuilder().setTopic(request.getTopic()).setPartition(number)));
        List<ClaimResult> results = claims.apply(claim.build()).getResultsList();
        List<Long> ends = ends(request, numbers);
        List<SubscribedPartition> begun = new ArrayList<>();
        for (int i = 0; i < numbers.size(); i++) {
            ClaimResult result = results.get(i);
            check(result.hasError(), result.getError());
            begun.add(
                    new SubscribedPartition(numbers.get(i), result.getOwnerEpoch(), result.getPosition(), ends.get(i)));
        }
        return begun;
    }

    /** Returns where the subscription stops: at the last stable offsets, or never. */
    private List<Long> ends(SubscribeRequest request, List<Integer> numbers) {
        return request.getStopAtEnd()
                ? find(request.getTopic(), numbers, END)
                : Collections.nCopies(numbers.size(), Long.MAX_VALUE);
    }

    private static void check(boolean isFailed, ErrorDetail error) {
        if (isFailed) {
            throw explained(FaultCodec.decode(error)).asException();
        }
    }

    /** Adds the way out to a redirect. It may not help to follow it, since other partitions can have other leaders. */
    static Fault explained(Fault fault) {
        return fault.detail() instanceof Fault.Leader
                ? new Fault(
                        fault.code(),
                        fault.message() + " To subscribe at any broker, send the metadata 'millrace-forward: true'.",
                        fault.resource(),
                        fault.effect(),
                        fault.detail())
                : fault;
    }
}
