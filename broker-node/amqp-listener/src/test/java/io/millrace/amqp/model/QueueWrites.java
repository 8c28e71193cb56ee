package io.millrace.amqp.model;

import io.millrace.broker.metadata.routing.SimulatedShard;
import io.millrace.replication.state.EntryHeader;
import io.millrace.replication.state.EntryResult;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.queue.QueueChange;
import io.millrace.replication.write.WriteRequest;
import java.nio.ByteBuffer;
import java.util.Optional;

/** Passes the writes of a queue's shard to its reference. */
record QueueWrites(ReferenceQueue reference) implements SimulatedShard.Observer {
    @Override
    public void committed(EntryHeader header, ByteBuffer payload, EntryResult result) {
        reference.committed(header, payload, result);
    }

    @Override
    public void submitted(WriteRequest request) {
        changeOf(request).ifPresent(reference::submitted);
    }

    @Override
    public boolean mayRefuse(WriteRequest request) {
        return changeOf(request).isPresent();
    }

    @Override
    public void refused(WriteRequest request) {
        changeOf(request).ifPresent(reference::refused);
    }

    @Override
    public void outcomeLost() {
        reference.disturb();
    }

    @Override
    public void termEnded() {
        reference.forgetChoices();
    }

    private static Optional<QueueChange> changeOf(WriteRequest request) {
        return request instanceof WriteRequest.Command write && write.command() instanceof ShardCommand.OnQueue command
                ? Optional.of(command.change())
                : Optional.empty();
    }
}
