package io.millrace.kafka.api.transaction;

import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.TransactionErrors;
import java.util.List;
import org.apache.kafka.common.message.AddOffsetsToTxnRequestData;
import org.apache.kafka.common.message.AddPartitionsToTxnRequestData;
import org.apache.kafka.common.message.DescribeProducersRequestData;
import org.apache.kafka.common.message.DescribeTransactionsRequestData;
import org.apache.kafka.common.message.EndTxnRequestData;
import org.apache.kafka.common.message.ListTransactionsRequestData;
import org.apache.kafka.common.message.WriteTxnMarkersRequestData;

/** The APIs of this package. */
public final class TransactionApis {
    /** The first version of AddPartitionsToTxn, AddOffsetsToTxn and EndTxn that has PRODUCER_FENCED. */
    private static final int FIRST_WITH_FENCED = 2;

    private TransactionApis() {}

    public static List<Api> all(KafkaCore core) {
        AddToTransaction add = new AddToTransaction(core);
        DescribeTransactions describe = new DescribeTransactions(core);
        return List.of(
                Api.of(24, 0, 3, 3, AddPartitionsToTxnRequestData::new, add::partitions),
                Api.of(25, 0, 4, 3, AddOffsetsToTxnRequestData::new, add::offsets),
                Api.of(26, 0, 5, 3, EndTxnRequestData::new, new EndTxn(core)),
                Api.of(27, 1, 2, 1, WriteTxnMarkersRequestData::new, new WriteTxnMarkers(core)),
                Api.of(61, 0, 0, 0, DescribeProducersRequestData::new, new DescribeProducers(core)),
                Api.of(65, 0, 0, 0, DescribeTransactionsRequestData::new, describe::describe),
                Api.of(66, 0, 2, 0, ListTransactionsRequestData::new, describe::list));
    }

    static short code(Throwable failure, Call call) {
        return TransactionErrors.code(failure, call.version() >= FIRST_WITH_FENCED);
    }
}
