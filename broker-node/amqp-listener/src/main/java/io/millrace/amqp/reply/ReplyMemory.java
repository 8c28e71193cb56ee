package io.millrace.amqp.reply;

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
 *
 * @param disconnect as for {@link Grant#awaitClient}
 */
public record ReplyMemory(DeliveryWindow window, Admission admission, Caller caller, Consumer<String> disconnect) {
    /** An estimate of the objects and the method frame of a reply. */
    private static final int OVERHEAD_BYTES = 768;

    /** Returns the action that releases the memory; null: there is none. */
    public @Nullable Runnable tryReserve(Message reply) {
        int bytes = OVERHEAD_BYTES + reply.properties().length + reply.body().length;
        Reservation reserved = window.tryReserve(bytes);
        if (reserved != null) {
            reserved.awaitClient();
            return reserved::close;
        }
        Grant spare = admission.trySpare(caller, Lane.SOCKET, bytes);
        if (spare != null && bytes > Admission.SMALL_BYTES) { // a small grant would be released at once
            spare.awaitClient(disconnect);
        }
        return spare == null ? null : spare::close;
    }
}
