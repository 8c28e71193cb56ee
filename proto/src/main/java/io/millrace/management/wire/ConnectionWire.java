package io.millrace.management.wire;

import io.millrace.management.ClientConnection;
import io.millrace.management.ClientRefusal;
import io.millrace.v1.ChannelInfo;
import io.millrace.v1.ConnectionInfo;
import io.millrace.v1.ConsumerInfo;
import io.millrace.v1.ListRefusalsResponse;
import java.util.List;

/** Converts client connections and refusals. Pure. */
public final class ConnectionWire {
    private ConnectionWire() {}

    public static ConnectionInfo encode(ClientConnection connection) {
        return ConnectionInfo.newBuilder()
                .setId(connection.id())
                .setBroker(connection.broker())
                .setProtocol(connection.protocol())
                .setNamespace(connection.namespace())
                .setUser(connection.user())
                .setClientName(connection.clientName())
                .setLibrary(connection.library())
                .setPeerHost(connection.peer().host())
                .setPeerPort(connection.peer().port())
                .setLocalHost(connection.local().host())
                .setLocalPort(connection.local().port())
                .setTls(connection.isTls())
                .setConnectedMillis(connection.connectedMillis())
                .setReceivedBytes(DefinitionWire.encode(connection.receivedBytes()))
                .setSentBytes(DefinitionWire.encode(connection.sentBytes()))
                .setHeartbeatSeconds(connection.heartbeatSeconds())
                .setBlocked(connection.isBlocked())
                .putAllProperties(connection.properties())
                .addAllChannels(connection.channels().stream()
                        .map(ConnectionWire::encode)
                        .toList())
                .build();
    }

    private static ChannelInfo encode(ClientConnection.Channel channel) {
        return ChannelInfo.newBuilder()
                .setNumber(channel.number())
                .setPrefetch(channel.prefetch())
                .setGlobalPrefetch(channel.globalPrefetch())
                .setUnacked(channel.unacked())
                .setUnconfirmed(channel.unconfirmed())
                .setConfirming(channel.isConfirming())
                .setTransactional(channel.isTransactional())
                .addAllConsumers(
                        channel.consumers().stream().map(ConnectionWire::encode).toList())
                .build();
    }

    private static ConsumerInfo encode(ClientConnection.Consumer consumer) {
        return ConsumerInfo.newBuilder()
                .setTag(consumer.tag())
                .setQueue(consumer.queue())
                .setAckRequired(consumer.isAckRequired())
                .setExclusive(consumer.isExclusive())
                .setPrefetch(consumer.prefetch())
                .setPriority(consumer.priority())
                .build();
    }

    public static ListRefusalsResponse encode(ClientRefusal.Listing listing) {
        ListRefusalsResponse.Builder wire = ListRefusalsResponse.newBuilder();
        for (ClientRefusal refusal : listing.refusals()) {
            wire.addRefusalsBuilder()
                    .setBroker(refusal.broker())
                    .setProtocol(refusal.protocol())
                    .setPeerHost(refusal.host())
                    .setUser(refusal.user())
                    .setClientName(refusal.clientName())
                    .setReason(refusal.reason())
                    .setCount(refusal.count())
                    .setLastMillis(refusal.lastMillis());
        }
        return wire.addAllMissingBrokers(listing.missingBrokers()).build();
    }

    public static ClientRefusal.Listing decode(ListRefusalsResponse wire) {
        List<ClientRefusal> refusals = wire.getRefusalsList().stream()
                .map(one -> new ClientRefusal(
                        one.getBroker(),
                        one.getProtocol(),
                        one.getPeerHost(),
                        one.getUser(),
                        one.getClientName(),
                        one.getReason(),
                        one.getCount(),
                        one.getLastMillis()))
                .toList();
        return new ClientRefusal.Listing(refusals, wire.getMissingBrokersList());
    }

    public static ClientConnection decode(ConnectionInfo wire) {
        return new ClientConnection(
                wire.getId(),
                wire.getBroker(),
                wire.getProtocol(),
                wire.getNamespace(),
                wire.getUser(),
                wire.getClientName(),
                wire.getLibrary(),
                new ClientConnection.Address(wire.getPeerHost(), wire.getPeerPort()),
                new ClientConnection.Address(wire.getLocalHost(), wire.getLocalPort()),
                wire.getTls(),
                wire.getConnectedMillis(),
                DefinitionWire.decode(wire.getReceivedBytes()),
                DefinitionWire.decode(wire.getSentBytes()),
                wire.getHeartbeatSeconds(),
                wire.getBlocked(),
                wire.getPropertiesMap(),
                wire.getChannelsList().stream().map(ConnectionWire::decode).toList());
    }

    private static ClientConnection.Channel decode(ChannelInfo wire) {
        return new ClientConnection.Channel(
                wire.getNumber(),
                wire.getPrefetch(),
                wire.getGlobalPrefetch(),
                wire.getUnacked(),
                wire.getUnconfirmed(),
                wire.getConfirming(),
                wire.getTransactional(),
                wire.getConsumersList().stream().map(ConnectionWire::decode).toList());
    }

    private static ClientConnection.Consumer decode(ConsumerInfo wire) {
        return new ClientConnection.Consumer(
                wire.getTag(),
                wire.getQueue(),
                wire.getAckRequired(),
                wire.getExclusive(),
                wire.getPrefetch(),
                wire.getPriority());
    }
}
