package io.millrace.broker.rpc.manage;

import io.grpc.stub.StreamObserver;
import io.millrace.broker.access.Caller;
import io.millrace.broker.core.Core;
import io.millrace.broker.manage.Messaging;
import io.millrace.broker.manage.Policies;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.queue.admin.QueueAdmin;
import io.millrace.broker.queue.admin.QueueAdmin.Named;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.PooledCalls;
import io.millrace.broker.rpc.queue.QueueWire;
import io.millrace.management.ChangeImpact;
import io.millrace.management.EffectivePolicy;
import io.millrace.management.wire.PolicyWire;
import io.millrace.protocol.Faults;
import io.millrace.v1.AlterQueueRequest;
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
import java.util.List;

/** The gRPC service for policies. It only translates between messages and the core. */
public final class PolicyService extends PolicyServiceGrpc.PolicyServiceImplBase {
    private final Policies policies;
    private final Messaging messaging;
    private final QueueAdmin queues;
    private final PooledCalls calls;

    public PolicyService(Core core, Messaging messaging, Errors errors) {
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
        calls.answer(responses, caller -> PolicyWire.encode(plan(caller, request)));
    }

    private ChangeImpact plan(Caller caller, PlanChangeRequest request) {
        return switch (request.getChangeCase()) {
            case SET_POLICY ->
                policies.planPut(
                        caller, List.of(PolicyWire.decode(request.getSetPolicy().getPolicy())));
            case DELETE_POLICY ->
                policies.planDelete(
                        caller,
                        PolicyWire.kind(request.getDeletePolicy().getOperator()),
                        request.getDeletePolicy().getName());
            case ALTER_QUEUE -> planAlter(caller, request.getAlterQueue());
            case CHANGE_NOT_SET -> throw Faults.invalid("", "The request must contain a change.");
        };
    }

    private ChangeImpact planAlter(Caller caller, AlterQueueRequest request) {
        Named known = queues.get(caller, request.getQueue());
        QueueEntry.Settings wanted =
                QueueWire.settings(request.getSettings(), known.policy().shownSettings());
        return policies.planAlter(caller, known, queues.previewAlter(caller, request.getQueue(), wanted));
    }

    @Override
    public void describeEffectivePolicy(
            DescribeEffectivePolicyRequest request, StreamObserver<DescribeEffectivePolicyResponse> responses) {
        calls.answer(responses, caller -> PolicyWire.encode(effective(caller, request)));
    }

    private EffectivePolicy effective(Caller caller, DescribeEffectivePolicyRequest request) {
        return switch (request.getTargetCase()) {
            case QUEUE ->
                queues.get(caller, request.getQueue())
                        .policy()
                        .explain(queues.metadata().image().policies(caller.namespace()));
            case EXCHANGE -> policies.effective(caller.namespace(), messaging.exchange(caller, request.getExchange()));
            case TARGET_NOT_SET -> throw Faults.invalid("", "The request must name a queue or an exchange.");
        };
    }
}
