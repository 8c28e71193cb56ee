package io.millrace.amqp.consume;

import io.millrace.amqp.queue.AmqpQueue;
import io.millrace.amqp.queue.Replies;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.broker.queue.worker.WorkerOptions;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import org.jspecify.annotations.Nullable;

/**
 * Serves {@code basic.get} by pulling one message. The session stays for the next get, since clients poll. Used on the
 * event loop.
 */
final class SingleGets {
    private final ChannelHost host;
    private final HeldMessages messages;

    /** By the id of their queue, since a name can pass to a new queue. */
    private final Map<UUID, Reader> readers = new LinkedHashMap<>();

    private boolean isEnded;

    private record Get(boolean isAcked, long startNanos, CompletableFuture<Boolean> isFound) {}

    SingleGets(ChannelHost host, HeldMessages messages) {
        this.host = host;
        this.messages = messages;
    }

    /** As {@link ChannelDeliveries#get}. */
    CompletableFuture<Boolean> get(AmqpQueue queue, boolean isAcked) {
        if (isEnded) {
            return CompletableFuture.completedFuture(false);
        }
        Reader reader = readers.get(queue.entry().id());
        if (reader == null) {
            host.checkSession();
            reader = new Reader(queue);
            readers.put(queue.entry().id(), reader);
            messages.start(reader.worker, null);
        }
        Get get = new Get(isAcked, host.nanos(), new CompletableFuture<>());
        reader.begin(get);
        return get.isFound();
    }

    /**
     * Fails a get that has waited since before a time. Ends the sessions without a get since the last call.
     */
    void expire(long beforeNanos) {
        List.copyOf(readers.values()).forEach(reader -> reader.expire(beforeNanos));
    }

    void end() {
        isEnded = true;
        List.copyOf(readers.values()).forEach(Reader::close);
    }

    /** The gets from one queue. */
    private final class Reader implements QueueWorker.Client {
        private final QueueWorker worker;
        private @Nullable Get current;

        /** The message for the current get. It waits for the number of the remaining ones, which follows it. */
        private @Nullable DeliveredMessage found;

        private boolean isConnected;
        private boolean isPulling;
        private boolean isCounting;
        private boolean isUsed;

        Reader(AmqpQueue queue) {
            this.worker = new QueueWorker(
                    queue, WorkerOptions.POLLING_LISTENER.withClient("amqp", host.connectionId(), "", 0), host, this);
        }

        void begin(Get get) {
            current = get;
            isUsed = true;
            pull();
        }

        private void pull() {
            if (isConnected && current != null && !isCounting) {
                isPulling = true;
                worker.pull(Credit.ONE_MESSAGE);
            }
        }

        @Override
        public void connected() {
            isConnected = true;
            pull();
        }

        @Override
        public void disconnected() {
            isConnected = false;
            if (found != null) {
                voided(-1);
            }
        }

        @Override
        public void delivered(List<DeliveredMessage> arrived) {
            if (current == null) {
                worker.release(arrived);
            } else {
                found = arrived.get(0);
            }
        }

        @Override
        public void voided(long ready) {
            if (!isPulling) {
                return;
            }
            isPulling = false;
            if (ready >= 0) {
                answer(ready);
            } else {
                isCounting = true;
                var _ = host.count(worker.queue())
                        .exceptionally(failure -> 0L) // the count is only a hint
                        .thenAcceptAsync(this::counted, host.loop());
            }
        }

        /** The stream has ended between the message and the number of the remaining ones. */
        private void counted(long ready) {
            isCounting = false;
            answer(ready);
        }

        private void answer(long ready) {
            Get get = current;
            DeliveredMessage message = found;
            if (get == null) {
                return;
            }
            current = null;
            found = null;
            if (message != null) {
                long tag = messages.add(message.held(), get.isAcked());
                host.answerGet(tag, message, ready, isWritten -> messages.written(message, get.isAcked(), isWritten));
            }
            if (worker.queue().policy().expiresMillis() > 0) {
                close(); // a session would keep the queue from expiring
            }
            get.isFound().complete(message != null);
        }

        @Override
        public void available() {}

        @Override
        public void ended(AmqpException why) {
            Get failed = current;
            close();
            if (failed != null) {
                failed.isFound().completeExceptionally(why);
            }
        }

        void expire(long beforeNanos) {
            if (current == null && !isUsed) {
                close();
            } else if (current != null && current.startNanos() - beforeNanos < 0) {
                ended(Replies.noAnswer(worker.queue().qualifiedName()));
            }
            isUsed = false;
        }

        void close() {
            readers.remove(worker.queue().entry().id(), this);
            worker.cancel();
            if (found != null) {
                worker.release(List.of(found));
            }
            current = null;
            found = null;
        }
    }
}
