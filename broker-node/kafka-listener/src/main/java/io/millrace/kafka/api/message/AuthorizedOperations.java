package io.millrace.kafka.api.message;

import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import java.util.Map;
import org.apache.kafka.common.acl.AclOperation;

/** Returns what a caller may do with a resource, as a bit field with one bit for each of Kafka's operations. */
public final class AuthorizedOperations {
    private static final Map<Operation, AclOperation> OF_TOPICS = Map.of(
            Operation.READ, AclOperation.READ,
            Operation.WRITE, AclOperation.WRITE,
            Operation.CREATE, AclOperation.CREATE,
            Operation.DELETE, AclOperation.DELETE,
            Operation.ALTER, AclOperation.ALTER,
            Operation.DESCRIBE, AclOperation.DESCRIBE,
            Operation.DESCRIBE_CONFIGS, AclOperation.DESCRIBE_CONFIGS,
            Operation.ALTER_CONFIGS, AclOperation.ALTER_CONFIGS);

    private static final Map<Operation, AclOperation> OF_GROUPS = Map.of(
            Operation.READ, AclOperation.READ,
            Operation.DELETE, AclOperation.DELETE,
            Operation.DESCRIBE, AclOperation.DESCRIBE,
            Operation.DESCRIBE_CONFIGS, AclOperation.DESCRIBE_CONFIGS,
            Operation.ALTER_CONFIGS, AclOperation.ALTER_CONFIGS);

    private static final Map<Operation, AclOperation> OF_CLUSTER = Map.of(
            Operation.CREATE, AclOperation.CREATE,
            Operation.ALTER, AclOperation.ALTER,
            Operation.DESCRIBE, AclOperation.DESCRIBE,
            Operation.DESCRIBE_CONFIGS, AclOperation.DESCRIBE_CONFIGS,
            Operation.ALTER_CONFIGS, AclOperation.ALTER_CONFIGS);

    private AuthorizedOperations() {}

    public static int ofTopic(Caller caller, String name) {
        return bits(caller, Resource.topic(name), OF_TOPICS);
    }

    public static int ofGroup(Caller caller, String name) {
        return bits(caller, Resource.group(name), OF_GROUPS);
    }

    /** As in Kafka, a caller that may not describe the cluster gets no operation. */
    public static int ofCluster(Caller caller) {
        if (!caller.may(Operation.DESCRIBE, Resource.CLUSTER)) {
            return 0;
        }
        // Idempotent writes need no rule.
        return bits(caller, Resource.CLUSTER, OF_CLUSTER)
                | bit(AclOperation.IDEMPOTENT_WRITE)
                | (caller.isAdministrator() ? bit(AclOperation.CLUSTER_ACTION) : 0);
    }

    private static int bits(Caller caller, Resource resource, Map<Operation, AclOperation> operations) {
        return operations.entrySet().stream()
                .filter(operation -> caller.may(operation.getKey(), resource))
                .mapToInt(operation -> bit(operation.getValue()))
                .sum();
    }

    private static int bit(AclOperation operation) {
        return 1 << operation.code();
    }
}
