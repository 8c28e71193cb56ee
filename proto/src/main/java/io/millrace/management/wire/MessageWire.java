package io.millrace.management.wire;

import com.google.protobuf.ByteString;
import io.millrace.management.ExchangeMessage;
import io.millrace.management.MessageRequest;
import io.millrace.protocol.Faults;
import io.millrace.v1.AmqpMessage;
import io.millrace.v1.GetMessagesRequest;
import io.millrace.v1.GetSettlement;
import io.millrace.v1.ReceivedMessage;

/** Converts messages, and requests for them. Pure. */
public final class MessageWire {
    private MessageWire() {}

    public static AmqpMessage encode(ExchangeMessage message) {
        return AmqpMessage.newBuilder()
                .setExchange(message.exchange())
                .setRoutingKey(message.routingKey())
                .addAllProperties(TableWire.encode(message.properties()))
                .setBody(ByteString.copyFrom(message.body()))
                .build();
    }

    public static GetMessagesRequest encode(MessageRequest request) {
        GetSettlement settlement = switch (request.settlement()) {
            case REQUEUE -> GetSettlement.GET_REQUEUE;
            case ACK -> GetSettlement.GET_ACK;
            case REJECT -> GetSettlement.GET_REJECT;
        };
        return GetMessagesRequest.newBuilder()
                .setQueue(request.queue())
                .setCount(request.count())
                .setSettlement(settlement)
                .setMaxBodyBytes(request.maxBodyBytes())
                .build();
    }

    public static ReceivedMessage encode(MessageRequest.Result result) {
        return ReceivedMessage.newBuilder()
                .setMessage(encode(result.message()))
                .setBodyBytes(result.bodyBytes())
                .setRedelivered(result.isRedelivered())
                .setRemaining(result.remaining())
                .build();
    }

    public static ExchangeMessage decode(AmqpMessage wire) {
        return new ExchangeMessage(
                wire.getExchange(),
                wire.getRoutingKey(),
                TableWire.decode(wire.getPropertiesList()),
                wire.getBody().toByteArray());
    }

    public static MessageRequest decode(GetMessagesRequest wire) {
        MessageRequest.Settlement settlement = switch (wire.getSettlement()) {
            case GET_REQUEUE -> MessageRequest.Settlement.REQUEUE;
            case GET_ACK -> MessageRequest.Settlement.ACK;
            case GET_REJECT -> MessageRequest.Settlement.REJECT;
            case UNRECOGNIZED ->
                throw Faults.invalid(
                        "queue/" + wire.getQueue(), "The settlement must be GET_REQUEUE, GET_ACK or GET_REJECT.");
        };
        return new MessageRequest(
                wire.getQueue(),
                wire.getCount(),
                settlement,
                wire.hasMaxBodyBytes() ? wire.getMaxBodyBytes() : Integer.MAX_VALUE);
    }

    public static MessageRequest.Result decode(ReceivedMessage wire) {
        return new MessageRequest.Result(
                decode(wire.getMessage()), wire.getBodyBytes(), wire.getRedelivered(), wire.getRemaining());
    }
}
