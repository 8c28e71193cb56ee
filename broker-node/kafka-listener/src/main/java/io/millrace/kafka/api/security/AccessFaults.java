package io.millrace.kafka.api.security;

import io.millrace.broker.login.ClientLogins;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.kafka.fault.ErrorTable;
import io.millrace.kafka.fault.KafkaError;

/** Returns Kafka's codes for the faults of changes to users and rules. */
final class AccessFaults {
    private AccessFaults() {}

    static short code(Fault fault, ClientLogins logins) {
        if (!logins.isRequired()) {
            return KafkaError.SECURITY_DISABLED;
        }
        return fault.code() == ErrorCode.NOT_AUTHORIZED
                ? KafkaError.CLUSTER_AUTHORIZATION_FAILED
                : ErrorTable.code(fault.code(), ErrorTable.Family.ADMIN, false);
    }
}
