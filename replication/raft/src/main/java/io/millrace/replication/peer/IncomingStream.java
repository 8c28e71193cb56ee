package io.millrace.replication.peer;

import io.millrace.replication.peer.frame.DirectPayload;
import io.millrace.replication.peer.frame.FrameHeader;
import io.millrace.replication.peer.frame.FrameKind;
import io.millrace.replication.peer.frame.FrameReader;
import io.millrace.replication.peer.frame.WireException;
import io.millrace.replication.peer.payload.PeerListener;
import io.millrace.replication.peer.payload.ShardLeader;

/**
 * A connection that a peer opened to this broker, after the handshake. Owned by the event loop. It receives the peer's
 * pushes, pulls and announcements, and sends the answers to its pulls.
 */
final class IncomingStream implements FrameReader.Sink {
    private final int broker;
    private final Heartbeat heartbeat;
    private final PeerListener listener;
    private final PeerCounters counters;
    private final PullAnswers answers;
    private final Runnable onClosed;

    IncomingStream(
            int broker,
            Heartbeat heartbeat,
            PeerListener listener,
            PeerCounters counters,
            PullAnswers answers,
            Runnable onClosed) {
        this.broker = broker;
        this.heartbeat = heartbeat;
        this.listener = listener;
        this.counters = counters;
        this.answers = answers;
        this.onClosed = onClosed;
    }

    @Override
    public boolean wants(FrameHeader header) throws WireException {
        if (header.kind() != FrameKind.PUSH) {
            throw new WireException("unexpected " + header.kind() + " frame on an incoming connection");
        }
        return true;
    }

    @Override
    public void payload(FrameHeader header, DirectPayload payload) {
        counters.receivedBytes.add(header.length());
        listener.pushed(broker, payload);
    }

    @Override
    public void progress() {
        counters.pushPieces.increment();
    }

    @Override
    public void corrupt(FrameHeader header) {
        counters.corrupt.increment();
    }

    @Override
    public void frame(FrameHeader header) throws WireException {
        switch (header.kind()) {
            case PULL -> answers.asked(header);
            case LEADER -> listener.announced(new ShardLeader(header.shard(), header.term(), broker));
            case FULL -> listener.full(broker);
            case PING -> {
                heartbeat.received(header);
                if (header.request() > 0) {
                    listener.time(broker, header.request(), header.term());
                }
            }
            default -> throw new WireException("unexpected " + header.kind() + " frame on an incoming connection");
        }
    }

    @Override
    public void closed() {
        answers.closed();
        onClosed.run();
    }
}
