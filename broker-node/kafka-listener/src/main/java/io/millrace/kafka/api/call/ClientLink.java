package io.millrace.kafka.api.call;

import io.millrace.broker.net.ConnectedClient;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;

/**
 * Identifies a connection, for state that ends with it.
 *
 * @param closed completes on the connection's thread
 * @param disconnect closes the connection with a reason, from any thread
 */
public record ClientLink(ConnectedClient client, CompletableFuture<Void> closed, Consumer<String> disconnect) {}
