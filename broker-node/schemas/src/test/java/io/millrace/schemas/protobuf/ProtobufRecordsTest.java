package io.millrace.schemas.protobuf;

import static io.millrace.schemas.protobuf.Protos.json;
import static io.millrace.schemas.protobuf.Protos.parse;
import static io.millrace.schemas.protobuf.Protos.proto3;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.BytesValue;
import io.millrace.schemas.format.InvalidDataException;
import io.millrace.schemas.format.Mutations;
import io.millrace.schemas.format.ParsedSchema;
import io.millrace.schemas.format.Payloads;
import io.millrace.testing.AlsoNightly;
import io.millrace.testing.Seeds;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ProtobufRecordsTest {
    private static final String NESTED =
            "message M { map<string, bool> m = 1; message A { bool a = 1; } message B { string b = 1; } } message N { bool n = 1; }";

    private static String decode(ParsedSchema schema, String hex) throws InvalidDataException {
        return Payloads.decode(schema, HexFormat.of().parseHex(hex.replace(" ", "")));
    }

    @Test
    void jsonIsReadableAndExact() throws Exception {
        ParsedSchema schema = parse(Protos.ORDER);
        ByteBuffer payload =
                ByteBuffer.wrap(schema.encode(Protos.ORDER_JSON, null)).asReadOnlyBuffer();
        assertThat(Payloads.decode(schema, payload)).isEqualTo(Protos.ORDER_JSON);
        assertThat(payload.position()).isZero();
    }

    @Test
    void fieldsWithoutPresenceShowTheirDefaults() throws Exception {
        assertThat(decode(parse(Protos.ORDER), "00"))
                .isEqualTo(json("{'order_id':0,'name':'','lines':{},'states':[]}"));
    }

    @Test
    void encodesLikeGeneratedCode() throws Exception {
        String json = json("{'orderId':'5','name':'','states':[1,'NEW'],'token':'','at':null}");
        assertThat(parse(Protos.ORDER).encode(json, "shop.Order")).asHexString().isEqualTo("000805220201002A00");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            int32                              | 1.0     | 1
            uint64                             | "1e3"   | 1000
            bytes                              | "-_8"   | "+/8="
            optional google.protobuf.NullValue | null    | null
            repeated google.protobuf.Value     | null    | []
            """)
    void acceptsTheVariantsOfTheJsonMapping(String type, String given, String shown) throws Exception {
        ParsedSchema schema = proto3("import 'google/protobuf/struct.proto'; message M { " + type + " f = 1; }");
        assertThat(Payloads.decode(schema, schema.encode(json("{'f':" + given + "}"), null)))
                .isEqualTo(json("{'f':" + shown + "}"));
    }

    @Test
    void laterValuesReplaceEarlierOnesAndMessagesAreMerged() throws Exception {
        ParsedSchema schema =
                proto3("message M { oneof o { bool a = 1; int32 b = 2; } M m = 3; repeated int32 r = 4; }");
        assertThat(decode(schema, "00 0801 1002 1003 1a022001 1a03220102"))
                .isEqualTo(json("{'b':3,'m':{'r':[1,2]},'r':[]}"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            Python            | 040002 0801   | {"a":true}
            Python            | 040004 0a0178 | {"b":"x"}
            JavaScript        | 040000 0801   | {"a":true}
            JavaScript        | 040002 0a0178 | {"b":"x"}
            all               | 0202 0801     | {"n":true}
            Python before 1.8 | 0101 0801     | {"n":true}
            Python before 1.8 | 020001 0801   | {"a":true}
            KafkaJS           | 0a030a0178    | {"m":{"x":false}}
            """)
    void followsTheMessageIndexesOfEachSerializer(String serializer, String hex, String json) throws Exception {
        assertThat(decode(proto3(NESTED), hex)).as(serializer).isEqualTo(json);
    }

    @Test
    void encodesTheNamedMessage() throws Exception {
        ParsedSchema schema = proto3(NESTED);
        assertThat(schema.encode("{}", "M.B")).containsExactly(4, 0, 4);
        assertThatThrownBy(() -> schema.encode("{}", "X"))
                .hasMessageContaining("no message X. Choose from M, M.A, M.B, N");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            0208                    | message indexes
            00 4202 7801            | Timestamp has no field with the number 15
            00 6a02 1001            | Field 'parent.name': the data has another type
            00 12ffffffff07         | Field 'name': the data is truncated
            00 1201ff               | Field 'name': the data is truncated or malformed
            00 4206 10ffffffff07    | Field 'at': the time is out of range
            00 6206 18ffffffff07    | Field 'price': the decimal
            """)
    void anInvalidPayloadNamesTheField(String hex, String reason) {
        assertThatThrownBy(() -> decode(parse(Protos.ORDER), hex))
                .isInstanceOf(InvalidDataException.class)
                .hasMessageContaining(reason);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            {"nmae":"x"}           | Field 'nmae': the field is unknown
            {"name":1}             | Field 'name': expected a value of type string
            {"order_id":-1}        | Field 'order_id': expected a value of type uint64
            {"states":["LOST"]}    | Field 'states': expected a value of type shop.State
            {"lines":{"x":{}}}     | Field 'lines': expected a value of type int32
            {"card":1,"cash":true} | Field 'cash': another field of its oneof
            {"at":"today"}         | Field 'at': expected a time
            {"weight":1e50}        | Field 'weight': expected a value of type float
            {"weight":"5d"}        | Field 'weight': expected a value of type float
            {"order_id":1.5}       | Field 'order_id': expected a value of type uint64
            {"card":"1e999999999"} | Field 'card': expected a value of type fixed32
            {"name":"\\ud800"}     | Field 'name': the text has half
            {"wait":"0.0000000019s"} | Field 'wait': expected a duration
            {"price":1e900}        | Field 'price': the decimal
            {"@unknown":"CAE="}    | Field '@unknown': expected fields in Base64 that Order does not declare
            """)
    void invalidJsonNamesTheField(String json, String reason) {
        assertThatThrownBy(() -> parse(Protos.ORDER).encode(json, null))
                .isInstanceOf(InvalidDataException.class)
                .hasMessageContaining(reason);
    }

    @Test
    void requiredFieldsMustBePresent() throws Exception {
        ParsedSchema schema = parse(Protos.LEGACY);
        assertThatThrownBy(() -> schema.encode("{}", null)).hasMessageContaining("Field 'id': the required");
        assertThatThrownBy(() -> decode(schema, "00")).hasMessageContaining("Field 'id': the required");
    }

    @Test
    void deepAndWideRecordsAreBounded() throws Exception {
        String fields = IntStream.range(2, 1_000)
                .mapToObj(i -> "optional bool f" + i + " = " + i + ";")
                .collect(joining());
        ParsedSchema schema = proto3("message M { repeated M m = 1; " + fields + " }");
        ByteString nested = ByteString.copyFrom(new byte[1 << 20]);
        for (int i = 0; i < 101; i++) {
            nested = BytesValue.of(nested).toByteString();
        }
        byte[] deep = ByteString.copyFrom(new byte[1]).concat(nested).toByteArray();
        assertThat(Mutations.assertTypedAndBounded("deep", () -> Payloads.decode(schema, deep)))
                .contains("nesting");
        assertThat(Mutations.assertTypedAndBounded("wide", () -> decode(schema, "00" + "0a00".repeat(200_000))))
                .contains("fields and values");
        assertThatThrownBy(() -> schema.encode("{\"m\":[" + "{},".repeat(2_000) + "{}]}", null))
                .hasMessageContaining("fields and values");
    }

    @Seeds(8)
    @AlsoNightly
    void mutatedRecordsGiveTypedErrors(long seed) throws Exception {
        new Mutations(seed).checkRecords(parse(Protos.ORDER), Protos.ORDER_JSON);
    }

    @Test
    void unknownFieldsAreShownAndStoredAgain() throws Exception {
        ParsedSchema schema = proto3("message M { int32 a = 1; }");
        String json = decode(schema, "00 0801 1002 1a0178");
        assertThat(json).isEqualTo(json("{'a':1,'@unknown':'EAIaAXg='}"));
        assertThat(schema.encode(json, null)).asHexString().isEqualTo("00080110021A0178");
        assertThat(Mutations.assertTypedAndBounded("groups", () -> decode(schema, "00" + "13".repeat(200_000))))
                .contains("malformed");
    }
}
