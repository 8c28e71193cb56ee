package io.millrace.kafka.api.transaction;

import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.error.ErrorCode;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.call.DisconnectException;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.TransactionCommand.PrepareEnd;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.EndTxnResponseData;

/** Commits or aborts a transaction. */
record EndTxn(KafkaCore core) implements Api.Handler<EndTxnRequestData> {
    private static final int FIRST_WITH_NEW_EPOCH = 5;

    @Override
    public CompletableFuture<EndTxnResponseData> answer(EndTxnRequestData request, Call call) {
        ProducerEpoch producer = new ProducerEpoch(request.producerId(), request.producerEpoch());
        boolean bumpsEpoch = call.version() >= FIRST_WITH_NEW_EPOCH;
        return core.core()
                .transactions()
                .end(
                        call.caller(),
                        request.transactionalId(),
                        producer,
                        request.committed(),
                        bumpsEpoch,
                        bumpsEpoch ? PrepareEnd.ANY_NUMBER : call.transaction().numberOf(producer))
                .handle((next, failure) -> {
                    if (failure == null) {
                        return new EndTxnResponseData()
                                .setProducerId(next.producerId())
                                .setProducerEpoch(next.epoch());
                    }
                    if (Waiting.faultOf(failure, "").code() == ErrorCode.OUT_OF_ORDER_SEQUENCE) {
                        // A client that still uses the connection repeats the request on a new one.
                        throw new DisconnectException("its EndTxn request may belong to an earlier transaction");
                    }
                    return new EndTxnResponseData().setErrorCode(TransactionApis.code(failure, call));
                });
    }
}
