package io.millrace.client.produce;

import io.millrace.error.Fault;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Receives the result of each batch, once. It is called on a thread of the producer, or on the thread that closes it.
 * The first {@code count} entries of the arrays are the records, in the order of their sends. The arrays are reused
 * after the call. The methods must not throw.
 */
public interface Settlement {

    /**
     * @param repeated duplicates by message id, which were not stored: the offset of the first message, by index of the
     *     record
     * @param slots the objects that the senders passed with the records
     */
    void delivered(
            String topic,
            int partition,
            long baseOffset,
            boolean duplicate,
            Map<Integer, Long> repeated,
            @Nullable Object[] slots,
            long[] timestamps,
            int count);

    void failed(Fault fault, @Nullable Object[] slots, int count);
}
