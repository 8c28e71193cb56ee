package io.millrace.broker.member;

import io.millrace.replication.net.Wire;
import io.netty.channel.Channel;

/** Refuses the Raft calls of removed brokers, whose certificates are still valid. Thread safe. */
record MembersWire(Wire wire, PeerBook book) implements Wire {
    @Override
    public void accepted(Channel channel) {
        wire.accepted(channel);
    }

    @Override
    public void connecting(Channel channel, int broker, String address) {
        wire.connecting(channel, broker, address);
    }

    @Override
    public boolean isFrom(Channel channel, int broker) {
        return wire.isFrom(channel, broker) && !book.isRemoved(broker);
    }

    @Override
    public boolean isEncrypted(Channel channel) {
        return wire.isEncrypted(channel);
    }
}
