package io.millrace.broker.rpc.call;

import io.grpc.MethodDescriptor;
import io.millrace.v1.AccessServiceGrpc;
import io.millrace.v1.AdminServiceGrpc;
import io.millrace.v1.BrokerServiceGrpc;
import io.millrace.v1.FetchServiceGrpc;
import io.millrace.v1.GroupServiceGrpc;
import io.millrace.v1.PositionServiceGrpc;
import io.millrace.v1.ProduceServiceGrpc;
import io.millrace.v1.QueueServiceGrpc;
import io.millrace.v1.TransactionServiceGrpc;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The calls that a secured broker still serves while it misses revocations. It then leads no shard. Any other call could
 * reach a leader with the rights of this broker.
 */
final class CutOffCalls {
    private static final Set<String> METHODS = Stream.<MethodDescriptor<?, ?>>of(
                    // Clients need these to find the leaders, and operators to find the fault.
                    AccessServiceGrpc.getWhoAmIMethod(),
                    AdminServiceGrpc.getDescribeClusterMethod(),
                    AdminServiceGrpc.getDescribeTopicMethod(),
                    AdminServiceGrpc.getListTopicsMethod(),
                    BrokerServiceGrpc.getDescribeBrokerMethod(),
                    // These are redirected or forwarded to a leader, which checks the client's rights again.
                    ProduceServiceGrpc.getOpenProducerMethod(),
                    ProduceServiceGrpc.getProduceMethod(),
                    ProduceServiceGrpc.getPublishMethod(),
                    ProduceServiceGrpc.getPublishStreamMethod(),
                    FetchServiceGrpc.getFetchMethod(),
                    FetchServiceGrpc.getSubscribeMethod(),
                    FetchServiceGrpc.getReadMethod(),
                    FetchServiceGrpc.getListOffsetsMethod(),
                    GroupServiceGrpc.getJoinMethod(),
                    PositionServiceGrpc.getClaimMethod(),
                    PositionServiceGrpc.getCommitMethod(),
                    PositionServiceGrpc.getFetchPositionsMethod(),
                    QueueServiceGrpc.getDescribeQueueMethod(),
                    QueueServiceGrpc.getWorkMethod(),
                    TransactionServiceGrpc.getInitTransactionsMethod(),
                    TransactionServiceGrpc.getWriteTransactionMethod(),
                    TransactionServiceGrpc.getEndTransactionMethod())
            .map(MethodDescriptor::getFullMethodName)
            .collect(Collectors.toUnmodifiableSet());

    private CutOffCalls() {}

    static boolean includes(String method) {
        return METHODS.contains(method);
    }
}
