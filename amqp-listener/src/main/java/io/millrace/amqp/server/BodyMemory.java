package io.millrace.amqp.server;

import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.ReplyCode;
import io.millrace.broker.core.MemoryBudget;
import io.netty.channel.EventLoop;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * The memory of the messages that one connection publishes, as part of the broker's budget. A message waits for memory
 * only while no other one of the connection has arrived in part: else connections could wait for each other. Used on
 * the connection's event loop.
 */
final class BodyMemory {
    private final MemoryBudget budget;
    private final EventLoop loop;
    private final long mostBytes;
    private @Nullable Share arriving;
    private int partial;
    private long partialBytes;

    /** @param maxBodyBytes the maximum size of a message */
    BodyMemory(MemoryBudget budget, EventLoop loop, int maxBodyBytes) {
        this.budget = budget;
        this.loop = loop;
        this.mostBytes = 2L * maxBodyBytes;
    }

    /** Memory that messages which arrive at the same time have in common. */
    private static final class Share {
        private final MemoryBudget.Grant grant;
        private long bytes;
        private int users;

        Share(MemoryBudget.Grant grant) {
            this.grant = grant;
        }

        void change(long more, int moreUsers) {
            bytes += more;
            users += moreUsers;
            if (users == 0) {
                grant.close();
            } else {
                grant.settle(bytes);
            }
        }
    }

    /** The memory of one message. */
    final class Claim {
        private final Share share;
        private long bytes;
        private boolean isPartial = true;
        private boolean isClosed;

        private Claim(Share share, long bytes) {
            this.share = share;
            this.bytes = bytes;
            share.change(bytes, 1);
        }

        /** The message is complete. */
        void arrived() {
            if (isPartial) {
                isPartial = false;
                partial--;
                partialBytes -= bytes;
            }
        }

        /** Sets the size of the complete message. If that overdraws the budget, the next messages wait. */
        void settle(long total) {
            share.change(total - bytes, 0);
            bytes = total;
        }

        void close() {
            arrived();
            if (!isClosed) {
                isClosed = true;
                share.change(-bytes, -1);
            }
        }
    }

    /** Checks that a message may begin to arrive. */
    void check(long bytes) {
        if (partial > 0 && partialBytes + bytes > mostBytes) {
            throw new AmqpException(
                    ReplyCode.RESOURCE_ERROR, "too many large messages were begun on channels of this connection");
        }
    }

    /** Claims memory for a message that begins to arrive, now or later. */
    void claim(long bytes, Consumer<Claim> claimed) {
        partial++;
        partialBytes += bytes;
        Share known = arriving;
        if (partial > 1 && known != null) {
            claimed.accept(new Claim(known, bytes));
            return;
        }
        budget.take(MemoryBudget.Lane.APPEND, bytes, loop, grant -> {
            Share share = new Share(grant);
            arriving = share;
            claimed.accept(new Claim(share, bytes));
        });
    }
}
