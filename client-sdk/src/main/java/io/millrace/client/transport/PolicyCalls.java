package io.millrace.client.transport;

import io.millrace.v1.DeletePolicyRequest;
import io.millrace.v1.DeletePolicyResponse;
import io.millrace.v1.DescribeEffectivePolicyRequest;
import io.millrace.v1.DescribeEffectivePolicyResponse;
import io.millrace.v1.ListPoliciesRequest;
import io.millrace.v1.ListPoliciesResponse;
import io.millrace.v1.PlanChangeRequest;
import io.millrace.v1.PlanChangeResponse;
import io.millrace.v1.PolicyServiceGrpc;
import io.millrace.v1.SetPolicyRequest;
import io.millrace.v1.SetPolicyResponse;

/** The calls for policies. */
public final class PolicyCalls {
    public static final Unary<ListPoliciesRequest, ListPoliciesResponse> LIST =
            Unary.repeatable(PolicyServiceGrpc.getListPoliciesMethod());
    public static final Unary<SetPolicyRequest, SetPolicyResponse> SET =
            Unary.repeatable(PolicyServiceGrpc.getSetPolicyMethod());
    public static final Unary<DeletePolicyRequest, DeletePolicyResponse> DELETE =
            Unary.once(PolicyServiceGrpc.getDeletePolicyMethod());
    public static final Unary<DescribeEffectivePolicyRequest, DescribeEffectivePolicyResponse> DESCRIBE_EFFECTIVE =
            Unary.repeatable(PolicyServiceGrpc.getDescribeEffectivePolicyMethod());
    public static final Unary<PlanChangeRequest, PlanChangeResponse> PLAN =
            Unary.repeatable(PolicyServiceGrpc.getPlanChangeMethod());

    private PolicyCalls() {}
}
