package io.millrace.amqp.server;

import io.millrace.amqp.consume.ChannelHost;
import io.millrace.amqp.consume.DeliveredMessage;
import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.Message;
import io.millrace.amqp.queue.QueueLeader;
import io.millrace.amqp.topology.AmqpQueues;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.AmqpFrameWriter;
import io.millrace.amqp.wire.ServerMethod;
import io.millrace.broker.queue.worker.DeliveryWindow;
import io.millrace.broker.queue.worker.WorkerOptions;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ScheduledExecutorService;

/** Connects the deliveries of a channel to its socket, its limits and the broker's queues. Used on the event loop. */
record ConnectionHost(AmqpConnection connection, int channel) implements ChannelHost {
    @Override
    public ScheduledExecutorService loop() {
        return connection.loop();
    }

    @Override
    public long nanos() {
        return connection.services().nanos().getAsLong();
    }

    private AmqpQueues queues() {
        return connection.services().queues();
    }

    @Override
    public QueueLeader leader(AmqpQueue queue) {
        return queues().leader(queue);
    }

    @Override
    public void addConsumer(AmqpQueue queue, WorkerOptions options) {
        queues().addConsumer(queue, options);
    }

    @Override
    public CompletableFuture<?> removeConsumer(AmqpQueue queue) {
        return queues().removeConsumer(queue);
    }

    @Override
    public CompletableFuture<?> deleteIfUnused(AmqpQueue queue) {
        return queues().deleteIfUnused(queue);
    }

    @Override
    public CompletableFuture<Long> count(AmqpQueue queue) {
        return queues().figures(queue.qualifiedName(), connection.id()).thenApply(AmqpQueues.Figures::messages);
    }

    @Override
    public DeliveryWindow window(boolean isPolling) {
        return isPolling ? connection.windows().all() : connection.windows().consumers();
    }

    @Override
    public boolean isPaused() {
        return connection.windows().consumers().isPaused();
    }

    @Override
    public void checkSession() {
        connection.stateLimits().checkSession();
    }

    @Override
    public void changeSessions(int more) {
        connection.stateLimits().changeSessions(more);
    }

    @Override
    public void changeUnacked(int more) {
        connection.stateLimits().unacked().change((long) more * StateLimits.UNACKED_BYTES);
    }

    @Override
    public void deliver(String consumerTag, long deliveryTag, DeliveredMessage arrived, WriteListener listener) {
        Message message = arrived.message();
        ServerMethod deliver = ServerMethod.deliver(
                consumerTag, deliveryTag, arrived.isRedelivered(), message.exchange(), message.routingKey());
        send(deliver, message, listener);
        connection.checkUnacked();
    }

    @Override
    public void answerGet(long deliveryTag, DeliveredMessage arrived, long ready, WriteListener listener) {
        Message message = arrived.message();
        ServerMethod getOk = ServerMethod.getOk(
                deliveryTag, arrived.isRedelivered(), message.exchange(), message.routingKey(), ready);
        send(getOk, message, listener);
    }

    private void send(ServerMethod method, Message message, WriteListener listener) {
        int frameBytes = connection.handshake().frame();
        AmqpFrameWriter frames =
                AmqpFrameWriter.content(channel, method, message.properties(), message.body(), frameBytes);
        connection.outbox().deliver(frames, listener::done);
    }

    @Override
    public void cancelled(String consumerTag) {
        if (connection.handshake().takesCancels()) {
            connection.send(channel, ServerMethod.cancel(consumerTag));
        }
    }

    @Override
    public void fail(AmqpException why) {
        connection.fail(why, 0);
    }

    @Override
    public void ackedLate() {
        connection.lateAcks().increment();
    }

    @Override
    public String connectionId() {
        return connection.id().toString();
    }

    @Override
    public void rejecting(AmqpQueue queue, CompletableFuture<?> stored) {
        connection.services().queues().rejecting(queue, stored);
    }
}
