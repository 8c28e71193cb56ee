package io.millrace.kafka.api.call;

import io.millrace.broker.quota.Tenant;
import io.millrace.broker.quota.Throttle;

/** The quotas of one connection. Thread safe. */
public record ClientThrottles(Tenant tenant, Throttle writes, Throttle reads) {
    /** Those of a connection before its login. */
    public static final ClientThrottles NONE = of(Tenant.EXEMPT);

    public static ClientThrottles of(Tenant tenant) {
        return new ClientThrottles(tenant, tenant.newWriteThrottle(), tenant.newReadThrottle());
    }
}
