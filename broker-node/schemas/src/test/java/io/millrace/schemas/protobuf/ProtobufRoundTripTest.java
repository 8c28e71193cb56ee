package io.millrace.schemas.protobuf;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FieldDescriptor;
import com.google.protobuf.DynamicMessage;
import com.google.protobuf.Message;
import com.google.protobuf.UnknownFieldSet;
import io.millrace.schemas.format.InvalidDataException;
import io.millrace.schemas.format.ParsedSchema;
import io.millrace.schemas.format.Payloads;
import io.millrace.testing.AlsoNightly;
import io.millrace.testing.Seeds;
import java.util.HexFormat;
import java.util.List;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

/** Decoding and encoding return the same bytes in the exact form. The readable form does so too, or is refused. */
final class ProtobufRoundTripTest {
    private static final String SCHEMA = """
            syntax = "proto3"; package shop;
            import "google/protobuf/struct.proto"; import "google/protobuf/timestamp.proto"; import "google/protobuf/wrappers.proto";
            message Created { BODY }
            message Deleted { BODY message Inner { BODY } }
            message Part { oneof value { string text = 1; bytes raw = 2; double real = 3; int64 whole = 4; Part part = 5; } }
            enum State { NEW = 0; PAID = 1; }
            """;
    private static final List<String> TYPES = List.of("""
            string bytes bool float double int32 uint32 sint32 fixed32 int64 uint64 sfixed64 State Part Created google.protobuf.Value
            google.protobuf.Struct google.protobuf.Timestamp google.protobuf.DoubleValue google.protobuf.BytesValue
            """.split("\\s+"));
    private static final List<String> FORMS =
            List.of("T", "optional T", "repeated T", "map<string, T>", "map<sint64, T>");
    private static final List<String> TEXTS = List.of("", "7", "AQI=", "NaN", "ü😀\0");
    private static final List<Double> NUMBERS = List.of(0.0, -0.0, 0.1, 1e10, Double.NaN, Double.NEGATIVE_INFINITY);
    private static final List<Long> INTEGERS = List.of(0L, 1L, -1L, (long) Integer.MIN_VALUE, Long.MAX_VALUE);

    private Random random = new Random(0);

    @Seeds(20)
    @AlsoNightly
    void randomMessagesOfSimilarTypesSurvive(long seed) throws Exception {
        random = new Random(seed);
        for (int round = 0; round < 5; round++) {
            String body = IntStream.rangeClosed(1, 1 + random.nextInt(6))
                    .mapToObj(number -> pick(FORMS).replace("T", pick(TYPES)) + " f" + number + " = " + number + ";")
                    .collect(Collectors.joining(" "));
            String text = SCHEMA.replace("BODY", body);
            ParsedSchema schema = Protos.parse(text);
            List<Descriptor> types = List.copyOf(new Messages(new Linker()
                            .link(DescriptorParser.parse(ProtoText.prepare(text))
                                    .setName("shop.proto")))
                    .all());
            for (int i = 0; i < 40; i++) {
                Descriptor type = pick(types);
                byte[] payload = Messages.payload(message(type, 3));
                Payloads.assertSurvives(schema, payload);
                String readable = Payloads.decode(schema, payload);
                try {
                    assertThat(schema.encode(readable, type.getFullName()))
                            .as("%s in %s", readable, text)
                            .isEqualTo(payload);
                } catch (InvalidDataException refused) {
                    assertThat(refused).hasMessageContaining("a string or a number");
                }
            }
        }
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private Message message(Descriptor type, int depth) {
        DynamicMessage.Builder message = DynamicMessage.newBuilder(type);
        if (type.getName().equals("Timestamp")) {
            return message.setField(type.findFieldByNumber(1), (long) random.nextInt())
                    .setField(type.findFieldByNumber(2), random.nextInt(1_000_000_000))
                    .build();
        }
        if (type.getName().equals("Value")) {
            FieldDescriptor kind = pick(type.getFields());
            return message.setField(kind, value(kind, depth)).build();
        }
        for (FieldDescriptor field : type.getFields()) {
            int count = depth <= 0 ? 0 : random.nextInt(3);
            for (int i = 0; i < count; i++) {
                if (field.isMapField()) {
                    List<FieldDescriptor> pair = field.getMessageType().getFields();
                    Object key = pair.get(0).getType() == FieldDescriptor.Type.STRING ? TEXTS.get(i) : INTEGERS.get(i);
                    message.addRepeatedField(
                            field,
                            message.newBuilderForField(field)
                                    .setField(pair.get(0), key)
                                    .setField(pair.get(1), value(pair.get(1), depth))
                                    .build());
                } else if (field.isRepeated()) {
                    message.addRepeatedField(field, value(field, depth));
                } else {
                    message.setField(field, value(field, depth));
                }
            }
        }
        if (type.getFile().getPackage().equals("shop") && random.nextInt(4) == 0) {
            message.setUnknownFields(UnknownFieldSet.newBuilder()
                    .mergeVarintField(99, random.nextInt(1_000))
                    .build());
        }
        return message.build();
    }

    private Object value(FieldDescriptor field, int depth) {
        return switch (field.getJavaType()) {
            case INT -> pick(INTEGERS).intValue();
            case LONG -> pick(INTEGERS);
            case FLOAT -> pick(NUMBERS).floatValue();
            case DOUBLE -> pick(NUMBERS);
            case BOOLEAN -> random.nextBoolean();
            case STRING -> pick(TEXTS);
            case BYTE_STRING -> ByteString.copyFromUtf8(pick(TEXTS));
            case ENUM ->
                field.getEnumType()
                        .findValueByNumberCreatingIfUnknown(Types.isNullValue(field) ? 0 : random.nextInt(3));
            case MESSAGE -> message(field.getMessageType(), depth - 1);
        };
    }

    @Test
    void aValueThatFitsSeveralMessagesNeedsAName() throws Exception {
        ParsedSchema schema =
                Protos.proto3("message Created { string id = 1; int32 n = 2; } message Deleted { string id = 1; }");
        assertThatThrownBy(() -> schema.encode("{\"id\":\"7\"}", null))
                .hasMessageContaining("fits both Created and Deleted");
        byte[] deleted = schema.encode("{\"id\":\"7\"}", "Deleted");
        String named = Payloads.decode(schema, deleted);
        assertThat(named).isEqualTo("{\"Deleted\":{\"id\":\"7\"}}");
        assertThat(schema.encode(named, null)).isEqualTo(deleted);
        assertThatThrownBy(() -> schema.encode(named, "Created")).hasMessageContaining("but Created is selected");
        assertThat(Payloads.decode(schema, schema.encode("{\"id\":\"7\",\"n\":1}", null)))
                .isEqualTo("{\"id\":\"7\",\"n\":1}");
        assertThatThrownBy(() -> schema.encode("{\"id\":\"7\"}", null, true)).hasMessageContaining("such as Created");
    }

    @Test
    void theExactFormKeepsThePrecisionOfADecimal() throws Exception {
        ParsedSchema schema = Protos.parse(Protos.ORDER);
        byte[] payload = HexFormat.of().parseHex("0062070a010510261802");
        assertThat(schema.encode(Payloads.decodeExact(schema, payload), null, true))
                .isEqualTo(payload);
    }
}
