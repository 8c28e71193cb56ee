package io.millrace.client.admin;

import static io.millrace.v1.PolicyServiceGrpc.getDeletePolicyMethod;
import static io.millrace.v1.PolicyServiceGrpc.getDescribeEffectivePolicyMethod;
import static io.millrace.v1.PolicyServiceGrpc.getListPoliciesMethod;
import static io.millrace.v1.PolicyServiceGrpc.getSetPolicyMethod;

import io.millrace.client.MillraceException;
import io.millrace.client.cluster.ChangePlans;
import io.millrace.client.cluster.UnaryCalls;
import io.millrace.client.transport.Unary;
import io.millrace.management.ChangeImpact;
import io.millrace.management.EffectivePolicy;
import io.millrace.management.PolicyDefinition;
import io.millrace.management.PolicyDefinition.Kind;
import io.millrace.management.wire.PolicyWire;
import io.millrace.v1.DeletePolicyRequest;
import io.millrace.v1.DescribeEffectivePolicyRequest;
import io.millrace.v1.ListPoliciesRequest;
import io.millrace.v1.PlanChangeRequest;
import io.millrace.v1.SetPolicyRequest;
import java.util.List;

/**
 * Manages the policies of the client's namespace, which configure AMQP queues and exchanges by their names. Thread safe.
 * Each call blocks for at most the client's request timeout and throws a {@link MillraceException} on failure.
 */
public final class Policies {
    private final UnaryCalls brokers;

    Policies(UnaryCalls brokers) {
        this.brokers = brokers;
    }

    /** Returns the policies and then the operator policies, sorted by name. */
    public List<PolicyDefinition> list() {
        return brokers
                .call(Unary.of(getListPoliciesMethod()), ListPoliciesRequest.getDefaultInstance())
                .getPoliciesList()
                .stream()
                .map(PolicyWire::decode)
                .toList();
    }

    /** Creates or replaces a policy, and returns whether it is new. A lower limit can drop messages at once. */
    public boolean set(PolicyDefinition policy) {
        return brokers.call(Unary.of(getSetPolicyMethod()), setRequest(policy)).getCreated();
    }

    /** Returns what {@link #set} would do, and changes nothing. */
    public ChangeImpact planSet(PolicyDefinition policy) {
        return new ChangePlans(brokers).plan(PlanChangeRequest.newBuilder().setSetPolicy(setRequest(policy)));
    }

    /** Deletes a policy, and returns whether it existed. Its queues and exchanges get the next matching one. */
    public boolean delete(Kind kind, String name) {
        return brokers.call(Unary.of(getDeletePolicyMethod()), deleteRequest(kind, name))
                .getDeleted();
    }

    /** Returns what {@link #delete} would do, and changes nothing. */
    public ChangeImpact planDelete(Kind kind, String name) {
        return new ChangePlans(brokers).plan(PlanChangeRequest.newBuilder().setDeletePolicy(deleteRequest(kind, name)));
    }

    /** Returns the values in force for an AMQP queue, and their sources. A native queue has none. */
    public EffectivePolicy ofQueue(String queue) {
        return effective(DescribeEffectivePolicyRequest.newBuilder().setQueue(queue));
    }

    /** Returns the policy and the alternate exchange of an exchange. */
    public EffectivePolicy ofExchange(String exchange) {
        return effective(DescribeEffectivePolicyRequest.newBuilder().setExchange(exchange));
    }

    private EffectivePolicy effective(DescribeEffectivePolicyRequest.Builder request) {
        return PolicyWire.decode(brokers.call(Unary.of(getDescribeEffectivePolicyMethod()), request.build()));
    }

    private static SetPolicyRequest setRequest(PolicyDefinition policy) {
        return SetPolicyRequest.newBuilder()
                .setPolicy(PolicyWire.encode(policy))
                .build();
    }

    private static DeletePolicyRequest deleteRequest(Kind kind, String name) {
        return DeletePolicyRequest.newBuilder()
                .setOperator(kind == Kind.OPERATOR)
                .setName(name)
                .build();
    }
}
