package io.millrace.schemas.avro;

import static io.millrace.schemas.avro.AvroSchemaTest.json;
import static io.millrace.schemas.avro.AvroSchemaTest.parse;
import static io.millrace.schemas.avro.AvroSchemaTest.record;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.schemas.format.Payloads;
import io.millrace.testing.AlsoNightly;
import io.millrace.testing.Seeds;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.io.BinaryEncoder;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.EncoderFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Decoding and encoding return the same bytes, in the exact form and in the readable one. */
final class AvroRoundTripTest {
    /** Each line has types of which a union can contain only one. */
    private static final List<List<String>> KINDS =
            """
            'null'
            'boolean'
            'int' {'type':'int','logicalType':'date'} {'type':'int','logicalType':'time-millis'}
            'long' {'type':'long','logicalType':'timestamp-millis'} {'type':'long','logicalType':'local-timestamp-micros'}
            'float'
            'double'
            'string'
            'bytes' {'type':'bytes','logicalType':'big-decimal'}
            {'type':'fixed','name':'F#','size':3} {'type':'fixed','name':'F#','size':16,'logicalType':'uuid'}
            {'type':'fixed','name':'D#','size':1,'logicalType':'decimal','precision':'3','scale':'0'} {'type':'fixed','name':'D#','size':2,'logicalType':'decimal','precision':'5','scale':'1'}
            {'type':'enum','name':'E#','symbols':['abcd','NaN']}
            {'type':'array','items':@}
            {'type':'map','values':@}
            {'type':'record','name':'shop.Created#','fields':[{'name':'id','type':@}]}
            {'type':'record','name':'shop.Deleted#','fields':[{'name':'id','type':@}]} {'type':'record','name':'R#','fields':[{'name':'bytes','type':@}]}
            """.lines().map(line -> List.of(line.split(" "))).toList();

    private static final int LEAF_KINDS = 11;
    private static final List<String> TEXTS = List.of(
            "",
            "id",
            "bytes",
            "string",
            "abcd",
            "AQI=",
            "NaN",
            "Infinity",
            "2024-01-01",
            "10:00:00",
            "2024-01-01T10:00:00+02:00",
            "ü😀\0");
    private static final double[] NUMBERS = {0, -0.0, 1, 0.1, -2.5, 1e10, 1e-30, Double.NaN, Double.POSITIVE_INFINITY};
    private static final long[] INTEGERS = {0, 1, -1, 86_400_000, Integer.MAX_VALUE, Long.MIN_VALUE, Long.MAX_VALUE};

    private Random random = new Random(0);
    private int names;

    @Seeds(20)
    @AlsoNightly
    void randomValuesOfSimilarTypesSurvive(long seed) throws Exception {
        random = new Random(seed);
        for (int round = 0; round < 20; round++) {
            String text = json(union(2));
            Schema library = new Schema.Parser().parse(text);
            AvroSchema schema = AvroSchema.parse(text, Map.of());
            for (int i = 0; i < 20; i++) {
                ByteArrayOutputStream bytes = new ByteArrayOutputStream();
                write(library, EncoderFactory.get().directBinaryEncoder(bytes, null));
                Payloads.assertSurvives(schema, bytes.toByteArray());

                GenericDatumReader<Object> reader = new GenericDatumReader<>(library);
                String exact = Payloads.decodeExact(schema, bytes.toByteArray());
                assertThat(reader.read(null, DecoderFactory.get().jsonDecoder(library, exact)))
                        .as("the library reads %s as Avro's JSON encoding", exact)
                        .isEqualTo(reader.read(null, DecoderFactory.get().binaryDecoder(bytes.toByteArray(), null)));
            }
        }
    }

    private String union(int depth) {
        List<List<String>> kinds = new ArrayList<>(depth == 0 ? KINDS.subList(0, LEAF_KINDS) : KINDS);
        Collections.shuffle(kinds, random);
        return kinds.stream()
                .limit(1L + random.nextInt(7))
                .map(kind -> pick(kind).replace("#", Integer.toString(names++)))
                .map(type -> type.contains("@")
                        ? type.replace("@", random.nextBoolean() ? "'string'" : union(depth - 1))
                        : type)
                .collect(Collectors.joining(",", "[", "]"));
    }

    private <T> T pick(List<T> choices) {
        return choices.get(random.nextInt(choices.size()));
    }

    private byte[] bytes(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return bytes;
    }

    private void write(Schema type, BinaryEncoder out) throws IOException {
        long integer = INTEGERS[random.nextInt(INTEGERS.length)];
        double number = NUMBERS[random.nextInt(NUMBERS.length)];
        switch (type.getType()) {
            case NULL -> out.writeNull();
            case BOOLEAN -> out.writeBoolean(random.nextBoolean());
            case INT -> out.writeInt((int) integer);
            case LONG -> out.writeLong(integer);
            case FLOAT -> out.writeFloat((float) number);
            case DOUBLE -> out.writeDouble(number);
            case STRING -> out.writeString(pick(TEXTS));
            case BYTES ->
                out.writeBytes(
                        random.nextBoolean() ? bytes(random.nextInt(5)) : new byte[] {2, 7, (byte) random.nextInt(4)});
            case FIXED -> out.writeFixed(bytes(type.getFixedSize()));
            case ENUM -> out.writeEnum(random.nextInt(2));
            case RECORD -> write(type.getFields().get(0).schema(), out);
            case UNION -> {
                int index = random.nextInt(type.getTypes().size());
                out.writeIndex(index);
                write(type.getTypes().get(index), out);
            }
            case ARRAY, MAP -> {
                int count = random.nextInt(3);
                int firstKey = random.nextInt(4);
                out.setItemCount(count);
                for (int i = 0; i < count; i++) {
                    if (type.getType() == Schema.Type.MAP) {
                        out.writeString(TEXTS.get(firstKey + i));
                    }
                    write(type.getType() == Schema.Type.MAP ? type.getValueType() : type.getElementType(), out);
                }
                out.writeArrayEnd();
            }
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            ['null','string']                              | 'abcd'                   | 'abcd'
            ['long','double']                              | 1                        | 1
            ['long','double']                              | 1.0                      | 1.0
            ['null','long']                                | {'long':1}               | 1
            ['int','long']                                 | {'long':1}               | {'long':1}
            ['int','long']                                 | 5000000000               | 5000000000
            ['string','bytes']                             | 'tea'                    | 'tea'
            ['string','bytes']                             | {'string':'abcd'}        | {'string':'abcd'}
            ['string',{'type':'int','logicalType':'date'}] | 'today'                  | 'today'
            ['bytes',{'type':'map','values':'string'}]     | {'bytes':'AQI='}         | 'AQI='
            ['bytes',{'type':'map','values':'string'}]     | {'bytes':'?'}            | {'map':{'bytes':'?'}}
            [CREATED,DELETED]                              | {'Deleted':{'id':'7'}}   | {'Deleted':{'id':'7'}}
            [CREATED,PAID]                                 | {'Paid':{'sum':'7'}}     | {'sum':'7'}
            """)
    void aBranchIsNamedWhereTheValueAloneIsAmbiguous(String type, String given, String printed) throws Exception {
        AvroSchema schema = withField(type);
        assertThat(Payloads.decode(schema, schema.encode(json("{'f':" + given + "}"), null)))
                .isEqualTo(json("{'f':" + printed + "}"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            [CREATED,DELETED]                              | {'id':'7'}       | Field 'f': the value is ambiguous, because it fits both Created and Deleted
            ['string','bytes']                             | 'AQI='           | both string and bytes
            ['string','double']                            | 'Infinity'       | both string and double
            ['string',{'type':'int','logicalType':'date'}] | '2024-01-01'     | both int and string
            ['null','bytes']                               | {'bytes':'abcd'} | can be Base64
            """)
    void anAmbiguousValueIsRefused(String type, String value, String reason) {
        assertThatThrownBy(() -> withField(type).encode(json("{'f':" + value + "}"), null))
                .hasMessageContaining(reason);
    }

    private static AvroSchema withField(String type) throws Exception {
        String id = "{'name':'id','type':'string'}";
        String expanded = type.replace("CREATED", record("Created", id))
                .replace("DELETED", record("Deleted", id))
                .replace("PAID", record("Paid", id.replace("id", "sum")));
        return parse(record("R", "{'name':'f','type':" + expanded + "}"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            'abcd'         | names one branch
            {'string':'a'} | names one branch
            {'bytes':'€'}  | up to U+00FF
            """)
    void theExactFormIsNotGuessed(String value, String reason) {
        assertThatThrownBy(() -> parse("['null','bytes']").encode(json(value), null, true))
                .hasMessageContaining(reason);
    }

    @Test
    void theDeepestRecordHasAnExactForm() throws Exception {
        byte[] payload = new byte[100];
        Arrays.fill(payload, 0, 99, (byte) 2);
        Payloads.assertSurvives(parse(record("R", "{'name':'f','type':['null','R']}")), payload);
    }
}
