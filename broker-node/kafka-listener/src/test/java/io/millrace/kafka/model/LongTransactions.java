package io.millrace.kafka.model;

import static io.millrace.kafka.model.ModelTopic.OUTPUT;
import static io.millrace.testing.Simulation.SECONDS;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.millrace.replication.TestBatches;
import io.millrace.replication.state.NewBatch;
import io.millrace.replication.state.TransactionTag;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.TransactionCommand.AddParticipants.Mode;
import io.millrace.testing.Simulation;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/** Keeps two transactions open during several sweeps. Only the one that its coordinator does not know may be aborted. */
record LongTransactions(Simulation simulation, ModelCluster cluster, TransactionChecker checker) {
    private static final String ID = "l";
    private static final int TIMEOUT_MILLIS = 600_000;
    private static final long SWEEPS_NANOS = 200 * SECONDS;
    private static final long LAST_INPUT = -1;

    void run() {
        ModelBroker home = cluster.anyLeader(cluster.home(ID));
        ProducerEpoch producer =
                await(home.transactions.init(ModelBroker.CALLER, ID, ProducerEpoch.NONE, TIMEOUT_MILLIS));
        TransactionTag tag =
                await(home.transactions.add(ModelBroker.CALLER, ID, producer, Mode.BEGIN, List.of(OUTPUT.partition())));
        append(tag, producer, 0);
        // The recovery of a lost majority can leave such a transaction. Its home is the shard of the output.
        TransactionTag unknown = new TransactionTag("m", 1);
        ProducerEpoch lost = new ProducerEpoch(2, (short) 0);
        append(unknown, lost, 0);

        home.node.setCutOff(simulation.chance(50));
        simulation.run(SWEEPS_NANOS);
        home.node.setCutOff(false);

        append(unknown, lost, 1); // The fence must still refuse this late batch.
        await(home.transactions.end(ModelBroker.CALLER, ID, producer, true, false, tag.number()));
        simulation.run(SECONDS);
        checker.checkAtRest();
        simulation.check(checker.read(OUTPUT).contains(LAST_INPUT), Invariant.LIVE, "a committed record was aborted");
    }

    private void append(TransactionTag tag, ProducerEpoch producer, int sequence) {
        String value = TransactionChecker.value(TransactionChecker.name(tag.id(), tag.number()), LAST_INPUT);
        ByteBuffer batch = TestBatches.transactional(producer.producerId(), producer.epoch(), sequence, "key", value);
        simulation.runUntil(cluster.shard(OUTPUT)
                .append(new NewBatch(OUTPUT.partition(), batch, NewBatch.ANY_END).in(tag), Long.MAX_VALUE));
    }

    @CanIgnoreReturnValue
    private <T> T await(CompletableFuture<T> request) {
        simulation.runUntil(request);
        return request.join();
    }
}
