package io.millrace.kafka.api;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.fault.TransactionErrors;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.FindCoordinatorRequestData;
import org.apache.kafka.common.message.FindCoordinatorResponseData;
import org.apache.kafka.common.message.FindCoordinatorResponseData.Coordinator;

/** Returns the broker that leads the home shard of a group or a transactional ID. Writes nothing. */
record FindCoordinator(KafkaCore core) implements Api.Handler<FindCoordinatorRequestData> {
    private static final byte GROUP = 0;
    private static final byte TRANSACTION = 1;
    private static final int FIRST_WITH_MANY_KEYS = 4;

    @Override
    public CompletableFuture<FindCoordinatorResponseData> answer(FindCoordinatorRequestData request, Call call) {
        CompletableFuture<Void> elected = core.elections().ended(homes(request, call));
        return elected.isDone()
                ? CompletableFuture.completedFuture(found(request, call))
                : elected.thenApplyAsync(now -> found(request, call), core.calls());
    }

    private Set<Integer> homes(FindCoordinatorRequestData request, Call call) {
        if (!isKnown(request.keyType()) || core.image().slots().isEmpty()) {
            return Set.of();
        }
        List<String> groups =
                call.version() >= FIRST_WITH_MANY_KEYS ? request.coordinatorKeys() : List.of(request.key());
        return groups.stream()
                .map(call.caller()::qualify)
                .map(core.image()::homeShard)
                .collect(Collectors.toSet());
    }

    private FindCoordinatorResponseData found(FindCoordinatorRequestData request, Call call) {
        FindCoordinatorResponseData response = new FindCoordinatorResponseData();
        if (call.version() >= FIRST_WITH_MANY_KEYS) {
            List<Coordinator> found = request.coordinatorKeys().stream()
                    .distinct()
                    .map(key -> find(call, key, request.keyType()))
                    .toList();
            return response.setCoordinators(found);
        }
        Coordinator found = find(call, request.key(), request.keyType());
        return response.setErrorCode(found.errorCode())
                .setErrorMessage(found.errorMessage())
                .setNodeId(found.nodeId())
                .setHost(found.host())
                .setPort(found.port());
    }

    private Coordinator find(Call call, String key, byte type) {
        Coordinator found = new Coordinator()
                .setKey(key)
                .setNodeId(KafkaCore.NONE)
                .setHost("")
                .setPort(KafkaCore.NONE);
        if (!isKnown(type)) {
            return found.setErrorCode(KafkaError.INVALID_REQUEST)
                    .setErrorMessage("This broker has no coordinator of type " + type + ".");
        }
        if (type == TRANSACTION) {
            try {
                call.caller().check(Operation.DESCRIBE, Resource.transaction(key));
            } catch (FaultException e) {
                // A lasting refusal is an authorization failure: with any other code, some clients would retry forever.
                return found.setErrorCode(TransactionErrors.code(e, false))
                        .setErrorMessage(
                                e.fault().code() == ErrorCode.NOT_AUTHORIZED
                                        ? "The user is not authorized to describe this transactional ID."
                                        : e.fault().message());
            }
        } else if (!call.caller().mayOrReport(Operation.DESCRIBE, Resource.group(key))) {
            return found.setErrorCode(KafkaError.GROUP_AUTHORIZATION_FAILED)
                    .setErrorMessage("The user is not authorized to describe this group.");
        }
        int leader;
        try {
            leader = core.leader(core.core().partitions().home(call.caller().qualify(key)));
        } catch (FaultException e) {
            leader = KafkaCore.NONE;
        }
        BrokerEntry.Listener address = leader == KafkaCore.NONE ? null : core.address(leader);
        return address == null
                ? found.setErrorCode(KafkaError.COORDINATOR_NOT_AVAILABLE)
                        .setErrorMessage("The coordinator is not available, because its shard has no leader.")
                : found.setNodeId(leader).setHost(address.host()).setPort(address.port());
    }

    private static boolean isKnown(byte type) {
        return type == GROUP || type == TRANSACTION;
    }
}
