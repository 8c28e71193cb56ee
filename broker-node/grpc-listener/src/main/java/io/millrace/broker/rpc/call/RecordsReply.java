package io.millrace.broker.rpc.call;

/** A response whose records are not part of a protobuf message. Its stream holds a grant for it, unless it is small. */
public interface RecordsReply {
    int serializedSize();
}
