package io.millrace.client.cluster;

import io.millrace.client.transport.Unary;
import io.millrace.error.FaultException;
import io.millrace.management.ChangeImpact;
import io.millrace.management.wire.PolicyWire;
import io.millrace.protocol.Faults;
import io.millrace.v1.PlanChangeRequest;
import io.millrace.v1.PolicyServiceGrpc;

/** Asks a broker for the dry run of a change. Thread safe. */
public record ChangePlans(UnaryCalls brokers) {
    /** Fails with UNSUPPORTED_VERSION at a broker whose release cannot plan this kind of change. */
    public ChangeImpact plan(PlanChangeRequest.Builder request) {
        try {
            return PolicyWire.decode(brokers.cluster()
                    .rpc()
                    .call(Unary.of(PolicyServiceGrpc.getPlanChangeMethod()), request.build(), brokers.timeoutNanos()));
        } catch (FaultException e) {
            boolean isUnknown = e.fault().message().equals(PolicyWire.NO_CHANGE);
            throw brokers.failure(isUnknown ? Faults.olderBroker("", "show the effect of this change") : e);
        }
    }
}
