package io.millrace.broker.forward;

import io.millrace.broker.forward.SplitCall.Spot;
import io.millrace.v1.ClaimPart;
import io.millrace.v1.ClaimRequest;
import io.millrace.v1.ClaimResponse;
import io.millrace.v1.ClaimResult;
import io.millrace.v1.CommitPart;
import io.millrace.v1.CommitRequest;
import io.millrace.v1.CommitResponse;
import io.millrace.v1.CommitResult;
import io.millrace.v1.FetchPositionsRequest;
import io.millrace.v1.FetchPositionsResponse;
import io.millrace.v1.FetchServiceGrpc;
import io.millrace.v1.ListOffsetsRequest;
import io.millrace.v1.ListOffsetsResponse;
import io.millrace.v1.OffsetAnswer;
import io.millrace.v1.OffsetQuery;
import io.millrace.v1.PositionResult;
import io.millrace.v1.PositionServiceGrpc;
import io.millrace.v1.ProduceServiceGrpc;
import io.millrace.v1.PublishRecord;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.PublishResponse;
import io.millrace.v1.PublishResult;

/** The definitions of the calls that can be split. */
public final class SplitCalls {
    private SplitCalls() {}

    public static final SplitCall<ListOffsetsRequest, ListOffsetsResponse, OffsetQuery, OffsetAnswer> LIST_OFFSETS =
            new SplitCall<>(
                    FetchServiceGrpc.getListOffsetsMethod(),
                    false,
                    ListOffsetsRequest::getQueriesList,
                    query -> new Spot(query.getTopic(), query.getPartition()),
                    (request, queries) -> request.toBuilder()
                            .clearQueries()
                            .addAllQueries(queries)
                            .build(),
                    ListOffsetsResponse::getAnswersList,
                    answers -> ListOffsetsResponse.newBuilder()
                            .addAllAnswers(answers)
                            .build(),
                    OffsetAnswer::getError,
                    (query, error) -> OffsetAnswer.newBuilder()
                            .setError(error)
                            .setOffset(-1)
                            .setTimestampMillis(-1)
                            .build(),
                    (answer, error) -> answer.toBuilder().setError(error).build());

    public static final SplitCall<ClaimRequest, ClaimResponse, ClaimPart, ClaimResult> CLAIM = new SplitCall<>(
            PositionServiceGrpc.getClaimMethod(),
            true,
            ClaimRequest::getPartsList,
            part -> new Spot(part.getTopic(), part.getPartition()),
            (request, parts) ->
                    request.toBuilder().clearParts().addAllParts(parts).build(),
            ClaimResponse::getResultsList,
            results -> ClaimResponse.newBuilder().addAllResults(results).build(),
            ClaimResult::getError,
            (part, error) ->
                    ClaimResult.newBuilder().setError(error).setPosition(-1).build(),
            (result, error) -> result.toBuilder().setError(error).build());

    public static final SplitCall<CommitRequest, CommitResponse, CommitPart, CommitResult> COMMIT = new SplitCall<>(
            PositionServiceGrpc.getCommitMethod(),
            true,
            CommitRequest::getPartsList,
            part -> new Spot(part.getTopic(), part.getPartition()),
            (request, parts) ->
                    request.toBuilder().clearParts().addAllParts(parts).build(),
            CommitResponse::getResultsList,
            results -> CommitResponse.newBuilder().addAllResults(results).build(),
            CommitResult::getError,
            (part, error) -> CommitResult.newBuilder().setError(error).build(),
            (result, error) -> result.toBuilder().setError(error).build());

    /** Splits a request that names its partitions. */
    public static SplitCall<FetchPositionsRequest, FetchPositionsResponse, Integer, PositionResult> positions(
            String topic) {
        return new SplitCall<>(
                PositionServiceGrpc.getFetchPositionsMethod(),
                false,
                FetchPositionsRequest::getPartitionsList,
                partition -> new Spot(topic, partition),
                (request, partitions) -> request.toBuilder()
                        .clearPartitions()
                        .addAllPartitions(partitions)
                        .build(),
                FetchPositionsResponse::getResultsList,
                results -> FetchPositionsResponse.newBuilder()
                        .addAllResults(results)
                        .build(),
                PositionResult::getError,
                (partition, error) -> PositionResult.newBuilder()
                        .setPartition(partition)
                        .setError(error)
                        .setPosition(-1)
                        .build(),
                (result, error) -> result.toBuilder().setError(error).build());
    }

    /** Splits a request whose records name their partitions; this broker refuses records that do not. */
    public static SplitCall<PublishRequest, PublishResponse, PublishRecord, PublishResult> publish(String topic) {
        return new SplitCall<>(
                ProduceServiceGrpc.getPublishMethod(),
                true,
                PublishRequest::getRecordsList,
                each -> new Spot(topic, each.hasPartition() ? each.getPartition() : -1),
                (request, records) -> request.toBuilder()
                        .clearRecords()
                        .addAllRecords(records)
                        .build(),
                PublishResponse::getResultsList,
                results -> PublishResponse.newBuilder().addAllResults(results).build(),
                PublishResult::getError,
                (each, error) -> PublishResult.newBuilder()
                        .setPartition(each.getPartition())
                        .setError(error)
                        .setOffset(-1)
                        .build(),
                (result, error) -> result.toBuilder().setError(error).build());
    }
}
