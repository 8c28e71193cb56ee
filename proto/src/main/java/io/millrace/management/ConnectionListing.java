package io.millrace.management;

import java.util.List;

/**
 * The client connections of a cluster.
 *
 * @param missingBrokers those that did not respond, so that their connections are not listed
 */
public record ConnectionListing(List<ClientConnection> connections, List<Integer> missingBrokers) {}
