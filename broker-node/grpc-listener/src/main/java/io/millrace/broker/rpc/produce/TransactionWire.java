package io.millrace.broker.rpc.produce;

import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.produce.PlainRecords;
import io.millrace.broker.transaction.TransactionInspector;
import io.millrace.broker.transaction.TransactionWrite;
import io.millrace.protocol.Faults;
import io.millrace.replication.state.transaction.ProducerEpoch;
import io.millrace.replication.state.transaction.Transaction;
import io.millrace.v1.TransactionAck;
import io.millrace.v1.TransactionProducer;
import io.millrace.v1.TransactionRecords;
import io.millrace.v1.TransactionSummary;
import io.millrace.v1.WriteTransactionRequest;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Converts the messages of transactions. */
final class TransactionWire {
    private TransactionWire() {}

    static TransactionWrite content(WriteTransactionRequest request) {
        Map<String, List<PlainRecords.Plain>> records = new LinkedHashMap<>();
        for (TransactionRecords some : request.getRecordsList()) {
            List<PlainRecords.Plain> ofTopic = records.computeIfAbsent(some.getTopic(), any -> new ArrayList<>());
            some.getRecordsList().forEach(one -> ofTopic.add(Publishing.plain(one)));
        }
        return new TransactionWrite(
                records,
                request.getGroup(),
                request.getPositionsList().stream().map(Publishing::commit).toList(),
                request.getAcksList().stream().map(TransactionWire::ack).toList());
    }

    private static TransactionWrite.Ack ack(TransactionAck ack) {
        return new TransactionWrite.Ack(
                ack.getQueue(),
                IdBytes.requested(ack.getQueueId()),
                ack.getPartition(),
                ack.getOffset(),
                ack.getAttempt());
    }

    static ProducerEpoch producer(TransactionProducer wire) {
        if (wire.getId() < 0 || wire.getEpoch() < 0 || wire.getEpoch() > Short.MAX_VALUE) {
            throw Faults.invalid("", "The producer is invalid. Send the one from the last response.");
        }
        return new ProducerEpoch(wire.getId(), (short) wire.getEpoch());
    }

    static TransactionProducer wire(ProducerEpoch producer) {
        return TransactionProducer.newBuilder()
                .setId(producer.producerId())
                .setEpoch(producer.epoch())
                .build();
    }

    static TransactionSummary summary(TransactionInspector.Summary summary) {
        Transaction one = summary.transaction();
        return TransactionSummary.newBuilder()
                .setTransactionalId(summary.id())
                .setState(TransactionSummary.State.valueOf(one.state().name()))
                .setProducer(wire(one.current()))
                .setTimeoutMillis(one.timeoutMillis())
                .setAgeMillis(summary.ageMillis())
                .setPartitions(one.last().participants())
                .build();
    }
}
