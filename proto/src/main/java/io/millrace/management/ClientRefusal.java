package io.millrace.management;

import java.util.List;

/**
 * Equal refusals of one client host by one broker.
 *
 * @param protocol empty for failed logins and missing permissions, which are checked alike for all protocols
 * @param user empty for a client without a login
 */
public record ClientRefusal(
        int broker,
        String protocol,
        String host,
        String user,
        String clientName,
        String reason,
        long count,
        long lastMillis) {
    /**
     * @param refusals newest first
     * @param missingBrokers those that did not respond
     */
    public record Listing(List<ClientRefusal> refusals, List<Integer> missingBrokers) {}
}
