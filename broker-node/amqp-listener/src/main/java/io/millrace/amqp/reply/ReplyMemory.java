package io.millrace.amqp.reply;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.amqp.queue.Message;
import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Grant;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.queue.worker.DeliveryWindow;
import io.millrace.broker.queue.worker.Reservation;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Reserves memory for the replies that wait for the socket of one connection. A reply cannot wait in a queue, so a
 * burst that exceeds the connection's window uses memory that no other client needs. Thread safe.
 */
public final class ReplyMemory {
    /** An estimate of the objects and the method frame of a reply. */
    private static final int OVERHEAD_BYTES = 768;

    /** The size of a grant that small replies share. A client is disconnected only for a grant that is not small. */
    private static final int SHARED_BYTES = 2 * Admission.SMALL_BYTES;

    private final DeliveryWindow window;
    private final Admission admission;
    private final Caller caller;
    private final Consumer<String> disconnect;

    /** The block of the last reply, until it is released. */
    @GuardedBy("this")
    private @Nullable Block open;

    /** One grant and its replies. Guarded by the lock of the {@link ReplyMemory}. */
    private static final class Block {
        private final Grant grant;
        private int freeBytes;
        private int replies;

        private Block(Grant grant, int freeBytes) {
            this.grant = grant;
            this.freeBytes = freeBytes;
        }
    }

    /** @param disconnect as for {@link Grant#awaitClient} */
    public ReplyMemory(DeliveryWindow window, Admission admission, Caller caller, Consumer<String> disconnect) {
        this.window = window;
        this.admission = admission;
        this.caller = caller;
        this.disconnect = disconnect;
    }

    /** Returns the action that releases the memory, to be run once; null: there is no memory. */
    public @Nullable Runnable tryReserve(Message reply) {
        int bytes = OVERHEAD_BYTES + reply.properties().length + reply.body().length;
        Reservation reserved = window.tryReserve(bytes);
        if (reserved != null) {
            reserved.awaitClient();
            return reserved::close;
        }
        return trySpare(bytes);
    }

    private synchronized @Nullable Runnable trySpare(int bytes) {
        Block block = open != null && open.freeBytes >= bytes ? open : newBlock(Math.max(bytes, SHARED_BYTES));
        if (block == null) {
            return null;
        }
        open = block;
        block.freeBytes -= bytes;
        block.replies++;
        return () -> release(block);
    }

    private @Nullable Block newBlock(int bytes) {
        Grant grant = admission.trySpare(caller, Lane.SOCKET, bytes);
        if (grant == null) {
            return null;
        }
        grant.awaitClient(disconnect);
        return new Block(grant, bytes);
    }

    private void release(Block block) {
        synchronized (this) {
            if (--block.replies > 0) {
                return;
            }
            open = open == block ? null : open;
        }
        block.grant.close();
    }
}
