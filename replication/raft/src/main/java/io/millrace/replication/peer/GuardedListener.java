package io.millrace.replication.peer;

import io.millrace.replication.peer.payload.LentPayload;
import io.millrace.replication.peer.payload.PayloadId;
import io.millrace.replication.peer.payload.PeerListener;
import io.millrace.replication.peer.payload.ReceivedPayload;
import io.millrace.replication.peer.payload.ShardLeader;
import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Catches the exceptions of a listener, so that the failure of one call does not close a connection. */
final class GuardedListener implements PeerListener {
    private static final Logger log = LoggerFactory.getLogger(GuardedListener.class);

    private final PeerListener listener;

    GuardedListener(PeerListener listener) {
        this.listener = listener;
    }

    /** If the call fails, the payload is closed here. A second close is harmless. */
    @Override
    public void pushed(int fromBroker, ReceivedPayload payload) {
        try {
            listener.pushed(fromBroker, payload);
        } catch (RuntimeException e) {
            log.error("Failed to process payload {} from broker {}", payload.id(), fromBroker, e);
            payload.close();
        }
    }

    @Override
    public @Nullable LentPayload lend(PayloadId id, int length) {
        try {
            return listener.lend(id, length);
        } catch (RuntimeException e) {
            log.error("Failed to read payload {} from memory", id, e);
            return null;
        }
    }

    @Override
    public boolean copy(PayloadId id, ByteBuffer target) {
        try {
            return listener.copy(id, target);
        } catch (RuntimeException e) {
            log.error("Failed to copy payload {}", id, e);
            return false;
        }
    }

    @Override
    public int lengthOf(PayloadId id) {
        try {
            return listener.lengthOf(id);
        } catch (RuntimeException e) {
            log.error("Failed to look up payload {}", id, e);
            return -1;
        }
    }

    @Override
    public void damaged(PayloadId id) {
        try {
            listener.damaged(id);
        } catch (RuntimeException e) {
            log.error("Failed to report corrupt payload {}", id, e);
        }
    }

    @Override
    public void announced(ShardLeader leader) {
        guard("announced", leader.broker(), () -> listener.announced(leader));
    }

    @Override
    public void full(int broker) {
        guard("full", broker, () -> listener.full(broker));
    }

    @Override
    public void time(int broker, long wallMillis, long steadyMillis) {
        guard("time", broker, () -> listener.time(broker, wallMillis, steadyMillis));
    }

    @Override
    public void connected(int broker) {
        guard("connected", broker, () -> listener.connected(broker));
    }

    @Override
    public void disconnected(int broker) {
        guard("disconnected", broker, () -> listener.disconnected(broker));
    }

    @Override
    public void silent(int broker) {
        guard("silent", broker, () -> listener.silent(broker));
    }

    @Override
    public void refused(int broker) {
        guard("refused", broker, () -> listener.refused(broker));
    }

    private static void guard(String what, int broker, Runnable call) {
        try {
            call.run();
        } catch (RuntimeException e) {
            log.error("Failed to handle the event '{}' for broker {}", what, broker, e);
        }
    }
}
