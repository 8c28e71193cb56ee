package io.millrace.replication.payload;

import io.millrace.replication.peer.payload.PayloadId;
import io.millrace.replication.peer.payload.ReceivedPayload;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Payloads that arrived before their headers. Closes those that it discards. Not thread safe. */
final class EarlyPayloads {
    /** The highest limit. A single payload of this size is kept under any limit. */
    static final long MAX_BYTES = 64L << 20;

    private final Map<PayloadId, ReceivedPayload> payloads = new LinkedHashMap<>();
    private long bytes;

    /** Above this limit the oldest payload is discarded, and pulled when its header arrives. */
    private long limitBytes = MAX_BYTES;

    void limit(long availableBytes) {
        limitBytes = availableBytes;
    }

    void add(ReceivedPayload payload) {
        ReceivedPayload duplicate = payloads.put(payload.id(), payload);
        bytes += payload.bytes().remaining();
        if (duplicate != null) {
            release(duplicate);
        }
        Iterator<ReceivedPayload> oldest = payloads.values().iterator();
        while (bytes > (payloads.size() == 1 ? MAX_BYTES : limitBytes) && oldest.hasNext()) {
            release(oldest.next());
            oldest.remove();
        }
    }

    @Nullable
    ReceivedPayload get(PayloadId id) {
        return payloads.get(id);
    }

    /** Passes a payload to the caller, who closes it. */
    @Nullable
    ReceivedPayload remove(PayloadId id) {
        ReceivedPayload payload = payloads.remove(id);
        if (payload != null) {
            bytes -= payload.bytes().remaining();
        }
        return payload;
    }

    /** Discards the payloads of all terms up to an index that the log has reached. */
    void discardUpTo(long raftIndex) {
        Iterator<ReceivedPayload> all = payloads.values().iterator();
        while (all.hasNext()) {
            ReceivedPayload payload = all.next();
            if (payload.id().raftIndex() <= raftIndex) {
                all.remove();
                release(payload);
            }
        }
    }

    private void release(ReceivedPayload payload) {
        bytes -= payload.bytes().remaining();
        payload.close();
    }
}
