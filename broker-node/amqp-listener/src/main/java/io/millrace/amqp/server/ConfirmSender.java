package io.millrace.amqp.server;

import io.millrace.amqp.state.Confirms;
import io.millrace.amqp.wire.ServerMethod;
import io.millrace.error.Fault;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** Tells the client of a channel with confirms which of its messages are stored. */
final class ConfirmSender {
    private final AmqpConnection connection;
    private final int channel;
    private final Confirms confirms = new Confirms();
    private boolean isSending;
    private boolean isEnded;

    ConfirmSender(AmqpConnection connection, int channel) {
        this.connection = connection;
        this.channel = channel;
    }

    /** Numbers the next message, and returns the receiver of its result: a fault, or null if it is stored. */
    Consumer<@Nullable Fault> next() {
        return new Numbered(this, confirms.next());
    }

    private record Numbered(ConfirmSender sender, long number) implements Consumer<@Nullable Fault> {
        @Override
        public void accept(@Nullable Fault fault) {
            sender.done(number, fault == null);
        }
    }

    private void done(long number, boolean isStored) {
        confirms.done(number, isStored);
        if (!isSending) {
            isSending = true;
            // Later, so that one reply confirms all messages of a batch.
            connection.loop().execute(() -> {
                isSending = false;
                send();
            });
        }
    }

    private void send() {
        if (isEnded) {
            return;
        }
        for (Confirms.Confirm one : confirms.take()) {
            connection.send(
                    channel,
                    one.isStored() ? ServerMethod.ack(one.number(), one.multiple()) : ServerMethod.nack(one.number()));
        }
        connection.outbox().flush();
    }

    void end() {
        isEnded = true;
    }
}
