package io.millrace.kafka.model;

import static io.millrace.kafka.model.ModelTopic.NEW_OUTPUT;
import static io.millrace.kafka.model.ModelTopic.OUTPUT;
import static io.millrace.kafka.model.ModelTopic.SCRATCH;

import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.metadata.routing.Steps;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.produce.AppendOrder;
import io.millrace.broker.produce.Appends;
import io.millrace.error.ErrorCode;
import io.millrace.replication.TestBatches;
import io.millrace.replication.state.NewBatch;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.TransactionTag;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.TransactionCommand.AddParticipants.Mode;
import io.millrace.replication.state.transaction.TransactionCommand.PrepareEnd;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;

/** A Kafka producer of either protocol version. It copies one input in each transaction, until it is fenced. */
final class ModelCopier {
    private final TransactionModel model;
    private final String id;
    private final int home;
    private final ModelMember member;
    private final boolean bumpsEpoch;
    private final Map<ModelTopic, Integer> sequences = new EnumMap<>(ModelTopic.class);
    private ProducerEpoch producer = ProducerEpoch.NONE;

    /** EndTxn requests that have timed out, and arrive after the end of the next transaction. */
    private final List<ClientRequests.Request<ProducerEpoch>> lateEnds = new ArrayList<>();

    /** An open transaction. Its number is the one that the connection supplies to EndTxn. */
    private record Begun(ProducerEpoch producer, String name, long number) {}

    ModelCopier(TransactionModel model, String id, ModelMember member) {
        this.model = model;
        this.id = id;
        this.home = model.cluster.home(id);
        this.member = member;
        this.bumpsEpoch = model.simulation.chance(50);
    }

    void start() {
        var _ = init().thenCompose(done -> member.fetchOffset())
                .thenCompose(input -> model.requests.stall(50).thenRun(() -> copy(input)));
    }

    /** Commits one offset, and stops. */
    void commitOnly(long offset) {
        var _ = init().thenCompose(done -> transact(List.of(), offset - 1, true));
    }

    private CompletableFuture<Void> init() {
        return model.init(id, producer).thenAccept(this::continueAs);
    }

    private void continueAs(ProducerEpoch next) {
        if (!next.equals(producer)) {
            producer = next;
            sequences.clear();
        }
    }

    private void copy(long input) {
        List<ModelTopic> outputs = Stream.of(OUTPUT, NEW_OUTPUT, SCRATCH)
                .filter(model.cluster::exists)
                .toList();
        boolean commits = model.simulation.chance(80);
        var _ = transact(outputs, input, commits)
                .thenCompose(ended -> commits && model.simulation.chance(70)
                        ? CompletableFuture.completedFuture(input + 1)
                        : member.fetchOffset())
                .whenComplete((next, failure) -> {
                    if (failure == null) {
                        copy(next);
                    } else if (Waiting.faultOf(failure, "").code() == ErrorCode.FENCED) {
                        var _ = init();
                    } else if (model.simulation.chance(90)) {
                        start();
                    }
                });
    }

    private CompletableFuture<Void> transact(List<ModelTopic> outputs, long input, boolean commits) {
        return begin(outputs)
                .thenCompose(begun -> write(begun, outputs, input).thenCompose(written -> end(begun, commits)))
                .thenAccept(this::continueAs);
    }

    private CompletableFuture<Void> write(Begun begun, List<ModelTopic> outputs, long input) {
        List<CompletableFuture<?>> writes = new ArrayList<>();
        outputs.forEach(output -> writes.add(append(begun, output, input)));
        writes.add(model.requests
                .stall(5)
                .thenCompose(over -> member.commitOffset(id, begun.producer(), bumpsEpoch, input + 1)));
        return CompletableFuture.allOf(writes.toArray(CompletableFuture<?>[]::new));
    }

    private CompletableFuture<Begun> begin(List<ModelTopic> outputs) {
        ProducerEpoch own = producer;
        if (bumpsEpoch) {
            return CompletableFuture.completedFuture(
                    new Begun(own, TransactionChecker.name(own), PrepareEnd.ANY_NUMBER));
        }
        return model.requests
                .idempotent(home, broker -> {
                    List<PartitionId> added = outputs.stream()
                            .map(output ->
                                    Partitions.idOf(broker.partitions.topic(ModelBroker.CALLER, output.name()), 0))
                            .toList();
                    return broker.transactions.add(ModelBroker.CALLER, id, own, Mode.BEGIN, added);
                })
                .thenApply(tag -> new Begun(own, TransactionChecker.name(id, tag.number()), tag.number()));
    }

    private CompletableFuture<?> append(Begun begun, ModelTopic output, long input) {
        ProducerEpoch own = begun.producer();
        ByteBuffer batch = TestBatches.transactional(
                own.producerId(),
                own.epoch(),
                sequences.merge(output, 1, Integer::sum) - 1,
                model.anyKey(),
                TransactionChecker.value(begun.name(), input));
        return model.requests.idempotent(output.shard, model.simulation.below(4), broker -> {
            Partitions.Place place = broker.partitions.place(output.partition());
            CompletableFuture<TransactionTag> tag = broker.transactions.addForAppends(
                    ModelBroker.CALLER, id, own, bumpsEpoch ? Mode.BEGIN : Mode.VERIFY, List.of(place));
            return broker.appends.append(
                    new AppendOrder(),
                    new Appends.Received(place, batch.duplicate(), NewBatch.ANY_END),
                    tag,
                    broker.deadline());
        });
    }

    private CompletableFuture<ProducerEpoch> end(Begun begun, boolean commits) {
        ClientRequests.Request<ProducerEpoch> request = broker -> broker.transactions
                .end(ModelBroker.CALLER, id, begun.producer(), commits, bumpsEpoch, begun.number())
                .thenApply(next -> {
                    model.checker.reported(begun.name(), commits);
                    return next;
                });
        if (model.simulation.chance(12)) {
            lateEnds.add(request);
            return CompletableFuture.failedFuture(ClientRequests.timeout());
        }
        return model.requests
                .idempotent(home, model.simulation.chance(50) ? 0 : 5, request)
                .thenCompose(next -> deliverLateEnds().thenApply(answers -> next));
    }

    private CompletableFuture<?> deliverLateEnds() {
        var answers = Steps.each(lateEnds, late -> model.requests.idempotent(home, 0, late));
        lateEnds.clear();
        return answers;
    }
}
