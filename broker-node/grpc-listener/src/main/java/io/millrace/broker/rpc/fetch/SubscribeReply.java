package io.millrace.broker.rpc.fetch;

import io.millrace.broker.rpc.call.RecordsReply;
import io.millrace.v1.SubscribeResponse;

/**
 * A SubscribeResponse whose records are encoded already. The thread that has built it sends it, once, before it builds
 * another one.
 *
 * @param rest all other fields
 */
record SubscribeReply(WireRecords records, SubscribeResponse rest) implements RecordsReply {
    /** Returns a reply without any content. */
    static SubscribeReply empty() {
        return new SubscribeReply(WireRecords.ofThread(), SubscribeResponse.getDefaultInstance());
    }

    SubscribeReply with(SubscribeResponse.Builder fields) {
        return new SubscribeReply(records, fields.build());
    }

    @Override
    public int serializedSize() {
        return records.size() + rest.getSerializedSize();
    }
}
