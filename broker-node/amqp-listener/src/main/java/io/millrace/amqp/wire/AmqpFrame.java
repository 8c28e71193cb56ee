package io.millrace.amqp.wire;

import io.netty.buffer.ByteBuf;

/** A frame of a client, decoded. */
public sealed interface AmqpFrame {
    /** Channel 0 is the connection itself. */
    int channel();

    /** @param id the class in the upper 16 bits, the method in the lower ones; an error's reply repeats it */
    record OfMethod(int channel, int id, ClientMethod method) implements AmqpFrame {}

    /**
     * The begin of a content.
     *
     * @param bodySize as the client claims; negative: above 2^63
     * @param properties flags and values, as they arrived
     */
    record OfHeader(int channel, long bodySize, byte[] properties) implements AmqpFrame {}

    /**
     * A body frame, or the part of one that has arrived.
     *
     * @param bytes a slice of the received buffer, valid until the next frame is read
     */
    record OfBody(int channel, ByteBuf bytes) implements AmqpFrame {}

    record OfHeartbeat(int channel) implements AmqpFrame {}
}
