package io.millrace.broker.rpc.manage;

import io.grpc.stub.StreamObserver;
import io.millrace.broker.access.Caller;
import io.millrace.broker.core.Core;
import io.millrace.broker.manage.DeadLetterRisks;
import io.millrace.broker.manage.Messaging;
import io.millrace.broker.manage.Policies;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.queue.admin.QueueAdmin;
import io.millrace.broker.queue.admin.QueueAdmin.Named;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.PooledCalls;
import io.millrace.management.wire.PolicyWire;
import io.millrace.protocol.Faults;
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

/** The gRPC service for policies and dry runs. It only translates between messages and the core. */
public final class PolicyService extends PolicyServiceGrpc.PolicyServiceImplBase {
    private final Policies policies;
    private final Messaging messaging;
    private final QueueAdmin queues;
    private final DryRuns dryRuns;
    private final PooledCalls calls;

    public PolicyService(Core core, Messaging messaging, DryRuns dryRuns, Errors errors) {
        this.dryRuns = dryRuns;
        this.policies = new Policies(core.namespaces().policies(), messaging);
        this.messaging = messaging;
        this.queues = core.queues().admin();
        this.calls = new PooledCalls(core.management().executor(), errors);
    }

    @Override
    public void listPolicies(ListPoliciesRequest request, StreamObserver<ListPoliciesResponse> responses) {
        calls.answer(
                responses,
                caller -> ListPoliciesResponse.newBuilder()
                        .addAllPolicies(policies.admin().list(caller).stream()
                                .map(PolicyWire::encode)
                                .toList())
                        .build());
    }

    @Override
    public void setPolicy(SetPolicyRequest request, StreamObserver<SetPolicyResponse> responses) {
        calls.answer(
                responses,
                caller -> SetPolicyResponse.newBuilder()
                        .setCreated(policies.admin().put(caller, PolicyWire.decode(request.getPolicy())))
                        .build());
    }

    @Override
    public void deletePolicy(DeletePolicyRequest request, StreamObserver<DeletePolicyResponse> responses) {
        calls.answer(
                responses,
                caller -> DeletePolicyResponse.newBuilder()
                        .setDeleted(policies.admin()
                                .delete(caller, PolicyWire.kind(request.getOperator()), request.getName()))
                        .build());
    }

    @Override
    public void planChange(PlanChangeRequest request, StreamObserver<PlanChangeResponse> responses) {
        calls.answer(responses, caller -> PolicyWire.encode(dryRuns.plan(caller, request)));
    }

    @Override
    public void describeEffectivePolicy(
            DescribeEffectivePolicyRequest request, StreamObserver<DescribeEffectivePolicyResponse> responses) {
        calls.answer(responses, caller -> effective(caller, request));
    }

    private DescribeEffectivePolicyResponse effective(Caller caller, DescribeEffectivePolicyRequest request) {
        return switch (request.getTargetCase()) {
            case QUEUE -> effective(caller, queues.get(caller, request.getQueue()));
            case EXCHANGE ->
                PolicyWire.encode(
                        policies.effective(caller.namespace(), messaging.exchange(caller, request.getExchange())));
            case TARGET_NOT_SET -> throw Faults.invalid("", "The request must name a queue or an exchange.");
        };
    }

    private DescribeEffectivePolicyResponse effective(Caller caller, Named queue) {
        ClusterImage image = queues.metadata().image();
        var response = PolicyWire.encode(queue.policy().explain(image.policies(caller.namespace()))).toBuilder();
        new DeadLetterRisks(messaging, caller).test(image, queue).ifPresent(response::setDeadLetterRoute);
        return response.build();
    }
}
