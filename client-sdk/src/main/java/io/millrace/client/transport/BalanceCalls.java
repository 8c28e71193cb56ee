package io.millrace.client.transport;

import io.millrace.v1.BalanceServiceGrpc;
import io.millrace.v1.ColocateTopicRequest;
import io.millrace.v1.ColocateTopicResponse;
import io.millrace.v1.DescribeBalanceRequest;
import io.millrace.v1.DescribeBalanceResponse;
import io.millrace.v1.MoveTopicRequest;
import io.millrace.v1.MoveTopicResponse;
import io.millrace.v1.SetBalancingRequest;
import io.millrace.v1.SetBalancingResponse;
import io.millrace.v1.SetTopicBalanceRequest;
import io.millrace.v1.SetTopicBalanceResponse;

/** The calls of {@code BalanceService}. */
public final class BalanceCalls {
    public static final Unary<DescribeBalanceRequest, DescribeBalanceResponse> DESCRIBE_BALANCE =
            Unary.repeatable(BalanceServiceGrpc.getDescribeBalanceMethod());
    public static final Unary<SetBalancingRequest, SetBalancingResponse> SET_BALANCING =
            Unary.repeatable(BalanceServiceGrpc.getSetBalancingMethod());
    public static final Unary<SetTopicBalanceRequest, SetTopicBalanceResponse> SET_TOPIC_BALANCE =
            Unary.repeatable(BalanceServiceGrpc.getSetTopicBalanceMethod());
    public static final Unary<ColocateTopicRequest, ColocateTopicResponse> COLOCATE_TOPIC =
            Unary.repeatable(BalanceServiceGrpc.getColocateTopicMethod());
    public static final Unary<MoveTopicRequest, MoveTopicResponse> MOVE_TOPIC =
            Unary.repeatable(BalanceServiceGrpc.getMoveTopicMethod());

    private BalanceCalls() {}
}
