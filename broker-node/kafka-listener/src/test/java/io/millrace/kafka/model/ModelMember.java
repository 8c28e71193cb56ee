package io.millrace.kafka.model;

import static io.millrace.kafka.model.ModelTopic.INPUT;

import com.google.protobuf.ByteString;
import io.millrace.error.ErrorCode;
import io.millrace.kafka.group.state.Join;
import io.millrace.kafka.group.state.Snapshot;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.transaction.ProducerEpoch;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.OffsetFetchResponseData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestPartition;
import org.apache.kafka.common.message.TxnOffsetCommitRequestData.TxnOffsetCommitRequestTopic;
import org.apache.kafka.common.message.TxnOffsetCommitResponseData;
import org.apache.kafka.common.protocol.Errors;

/**
 * A consumer that owns the input for one generation. It sends no heartbeats, so the next join makes it a zombie.
 *
 * @param onCommit runs when a commit of offsets reaches a broker
 */
record ModelMember(TransactionModel model, String group, String id, int generation, Consumer<ModelBroker> onCommit) {
    private static final String TYPE = "consumer";
    private static final Snapshot.Protocol PROTOCOL = new Snapshot.Protocol("leader", ByteString.EMPTY);
    private static final Snapshot.Member NEW_MEMBER =
            new Snapshot.Member("", "", "", "", 10_000, 20, List.of(PROTOCOL), ByteString.EMPTY);

    /** Returns a client of the group without members. */
    static ModelMember outsider(TransactionModel model) {
        return new ModelMember(model, ModelGroup.SHARED.name(), "", -1, broker -> {});
    }

    /** Joins the group. The future fails unless the member is the group's leader, which takes the input. */
    static CompletableFuture<ModelMember> join(TransactionModel model, Consumer<ModelBroker> onCommit) {
        String group = ModelGroup.COPIERS.name();
        return model.requests
                .once(model.cluster.home(group), broker -> {
                    String id = "member-" + model.simulation.between(0, 1L << 60);
                    return broker.groups.join(
                            ModelBroker.LOGIN, group, number -> new Join(number, TYPE, NEW_MEMBER, id, false, false));
                })
                .thenCompose(joined -> {
                    requireNone(joined.error());
                    if (!joined.leader().equals(joined.memberId())) {
                        throw Faults.failed(ErrorCode.FENCED, "", "Another member owns the input.");
                    }
                    return new ModelMember(model, group, joined.memberId(), joined.generation(), onCommit).sync();
                });
    }

    private CompletableFuture<ModelMember> sync() {
        return model.requests.idempotent(
                home(),
                broker -> broker.groups
                        .sync(ModelBroker.LOGIN, group, id, "", generation, TYPE, PROTOCOL.name(), Map.of())
                        .thenApply(synced -> {
                            requireNone(synced.error());
                            return this;
                        }));
    }

    CompletableFuture<Long> fetchOffset() {
        long committed = model.checker.offset(ModelGroup.COPIERS);
        OffsetFetchRequestData request = new OffsetFetchRequestData()
                .setGroupId(group)
                .setRequireStable(true)
                .setTopics(List.of(
                        new OffsetFetchRequestTopic().setName(INPUT.name()).setPartitionIndexes(List.of(0))));
        return model.requests.idempotent(
                home(),
                broker -> broker.answer(request, 7, OffsetFetchResponseData.class)
                        .thenApply(response -> {
                            var partition =
                                    response.topics().get(0).partitions().get(0);
                            requireNone(partition.errorCode());
                            long fetched = Math.max(0, partition.committedOffset());
                            model.simulation.check(
                                    fetched >= committed, Invariant.FETCH, fetched, "is below", committed);
                            return fetched;
                        }));
    }

    /** The request never arrives twice: without a new epoch, a late copy would belong to the next transaction. */
    CompletableFuture<Void> commitOffset(
            String transactionalId, ProducerEpoch producer, boolean bumpsEpoch, long offset) {
        TxnOffsetCommitRequestData request = new TxnOffsetCommitRequestData()
                .setTransactionalId(transactionalId)
                .setProducerId(producer.producerId())
                .setProducerEpoch(producer.epoch())
                .setGroupId(group)
                .setMemberId(id)
                .setGenerationIdOrMemberEpoch(generation)
                .setTopics(List.of(new TxnOffsetCommitRequestTopic()
                        .setName(INPUT.name())
                        .setPartitions(List.of(new TxnOffsetCommitRequestPartition().setCommittedOffset(offset)))));
        return model.requests.once(home(), broker -> {
            onCommit.accept(broker);
            return broker.answer(request, bumpsEpoch ? 5 : 3, TxnOffsetCommitResponseData.class)
                    .thenAccept(response -> requireNone(
                            response.topics().get(0).partitions().get(0).errorCode()))
                    .thenRun(() -> model.checker.offsetAccepted(producer, offset, generation));
        });
    }

    private int home() {
        return model.cluster.home(group);
    }

    /** Throws a Kafka error as a fault. FENCED means that the member has lost the input. */
    private static void requireNone(short code) {
        Errors error = Errors.forCode(code);
        if (error == Errors.NONE) {
            return;
        }
        ErrorCode fault = switch (error) {
            case UNKNOWN_MEMBER_ID, ILLEGAL_GENERATION -> ErrorCode.FENCED;
            case UNKNOWN_SERVER_ERROR -> ErrorCode.INTERNAL;
            default ->
                error.exception() instanceof RetriableException
                        ? ErrorCode.SHARD_UNAVAILABLE
                        : ErrorCode.INVALID_TRANSACTION_STATE;
        };
        throw Faults.failed(fault, "", error.name());
    }
}
