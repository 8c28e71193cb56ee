package io.millrace.broker.rpc.transport;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.Message;
import com.sun.management.ThreadMXBean;
import io.grpc.MethodDescriptor.PrototypeMarshaller;
import io.millrace.v1.AccessServiceGrpc;
import io.millrace.v1.AdminServiceGrpc;
import io.millrace.v1.FetchServiceGrpc;
import io.millrace.v1.GroupServiceGrpc;
import io.millrace.v1.PositionServiceGrpc;
import io.millrace.v1.ProduceServiceGrpc;
import io.millrace.v1.QueueServiceGrpc;
import java.io.ByteArrayOutputStream;
import java.lang.management.ManagementFactory;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import java.util.stream.Stream;

/** Random requests of the public API, and mutations of their bytes. */
public final class RandomRequests {
    private static final List<Message> PROTOTYPES = Stream.of(
                    AccessServiceGrpc.getServiceDescriptor(),
                    AdminServiceGrpc.getServiceDescriptor(),
                    FetchServiceGrpc.getServiceDescriptor(),
                    GroupServiceGrpc.getServiceDescriptor(),
                    PositionServiceGrpc.getServiceDescriptor(),
                    ProduceServiceGrpc.getServiceDescriptor(),
                    QueueServiceGrpc.getServiceDescriptor())
            .flatMap(service -> service.getMethods().stream())
            .map(method -> (Message) Objects.requireNonNull(
                    ((PrototypeMarshaller<?>) method.getRequestMarshaller()).getMessagePrototype()))
            .toList();

    private RandomRequests() {}

    public static Message next(SplittableRandom random) {
        return fill(PROTOTYPES.get(random.nextInt(PROTOTYPES.size())).newBuilderForType(), random);
    }

    private static Message fill(Message.Builder message, SplittableRandom random) {
        for (FieldDescriptor field : message.getDescriptorForType().getFields()) {
            for (int i = field.isRepeated() ? random.nextInt(3) : 0; i > 0; i--) {
                message.addRepeatedField(field, value(message, field, random));
            }
            if (!field.isRepeated() && random.nextInt(4) > 0) {
                message.setField(field, value(message, field, random));
            }
        }
        return message.build();
    }

    private static Object value(Message.Builder parent, FieldDescriptor field, SplittableRandom random) {
        return switch (field.getJavaType()) {
            case INT -> random.nextInt() >> random.nextInt(32);
            case LONG -> random.nextLong() >> random.nextInt(64);
            case FLOAT -> random.nextFloat();
            case DOUBLE -> random.nextDouble();
            case BOOLEAN -> random.nextBoolean();
            case STRING -> "é" + random.nextLong();
            case BYTE_STRING -> ByteString.copyFrom(new byte[random.nextInt(40)]);
            case ENUM ->
                field.getEnumType()
                        .getValues()
                        .get(random.nextInt(field.getEnumType().getValues().size()));
            case MESSAGE -> fill(parent.newBuilderForField(field), random);
        };
    }

    /** Changes, removes, inserts or repeats bytes, a few times. It inserts random bytes or one of the words. */
    public static byte[] mutate(byte[] original, List<byte[]> words, SplittableRandom random) {
        byte[] bytes = original;
        for (int round = random.nextInt(1, 4); round > 0; round--) {
            int from = random.nextInt(bytes.length + 1);
            int to = Math.min(bytes.length, from + random.nextInt(12));
            ByteArrayOutputStream next = new ByteArrayOutputStream();
            next.write(bytes, 0, from);
            switch (random.nextInt(5)) {
                case 0 -> next.write(random.nextInt(256));
                case 1 -> next.writeBytes(words.get(random.nextInt(words.size())));
                case 2 -> {
                    for (int copies = 1 << random.nextInt(13); copies > 0; copies--) {
                        next.write(bytes, from, to - from);
                    }
                }
                case 3 -> to = bytes.length;
                default -> {} // the range is removed
            }
            next.write(bytes, to, bytes.length - to);
            bytes = next.toByteArray();
        }
        return bytes;
    }

    /** Returns the bytes that this thread has allocated so far. */
    public static long allocatedBytes() {
        return ((ThreadMXBean) ManagementFactory.getThreadMXBean()).getCurrentThreadAllocatedBytes();
    }
}
