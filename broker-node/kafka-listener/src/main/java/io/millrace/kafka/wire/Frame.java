package io.millrace.kafka.wire;

import io.millrace.broker.admission.Grant;
import java.nio.ByteBuffer;

/**
 * One request as it was received, without its length field.
 *
 * @param grant its memory; closed when the request is answered
 */
record Frame(ByteBuffer body, Grant grant) {
    short apiKey() {
        return body.getShort(0);
    }

    short apiVersion() {
        return body.getShort(2);
    }

    int correlationId() {
        return body.getInt(4);
    }
}
