package io.millrace.client;

import io.millrace.client.admin.ClientConnections;
import io.millrace.v1.ListConsumersResponse;
import io.millrace.v1.QueueClient;
import java.util.List;

/**
 * The consumers of a queue, and other clients that hold its messages.
 *
 * @param consumers those with the oldest unacked message first
 * @param unclaimed unacked messages that no client has reclaimed since a leader change
 * @param truncated whether there are more consumers
 * @param problems one for each leader that did not respond
 */
public record QueueConsumers(List<Entry> consumers, long unclaimed, boolean truncated, List<String> problems) {
    public QueueConsumers {
        consumers = List.copyOf(consumers);
        problems = List.copyOf(problems);
    }

    /**
     * The client behind a consumer.
     *
     * @param protocol {@code grpc}, {@code amqp} or {@code kafka}
     * @param connectionId as in {@link ClientConnections}
     * @param tag the AMQP consumer tag, or the client id
     * @param prefetch 0 if unlimited or unknown
     */
    public record Client(String protocol, String connectionId, String tag, int prefetch) {
        static Client of(QueueClient wire) {
            return new Client(wire.getProtocol(), wire.getConnectionId(), wire.getTag(), wire.getPrefetch());
        }
    }

    /**
     * One consumer.
     *
     * @param consuming false if it polls, was cancelled or is disconnected
     * @param standby whether it waits for its turn, as with a single active consumer
     */
    public record Entry(Client client, boolean consuming, boolean standby, long unacked, long oldestUnackedMillis) {}

    static QueueConsumers of(ListConsumersResponse wire) {
        return new QueueConsumers(
                wire.getConsumersList().stream()
                        .map(one -> new Entry(
                                Client.of(one.getClient()),
                                one.getConsuming(),
                                one.getStandby(),
                                one.getUnacked(),
                                one.getOldestUnackedMillis()))
                        .toList(),
                wire.getUnclaimed(),
                wire.getTruncated(),
                wire.getProblemsList());
    }
}
