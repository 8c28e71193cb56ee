package io.millrace.schemas.protobuf;

import static io.millrace.schemas.protobuf.Protos.parse;
import static io.millrace.schemas.protobuf.Protos.proto3;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.schemas.format.InvalidSchemaException;
import io.millrace.schemas.format.ParsedSchema;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ProtobufCompatibilityTest {
    private static ParsedSchema message(String body) throws InvalidSchemaException {
        return parse("message M { " + body + " } message N {} enum E { X = 0; }");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            optional int32 a = 1;               | optional string a = 2;
            optional int32 a = 1;               | optional int64 renamed = 1;
            optional int32 a = 1;               | repeated E a = 1;
            optional string a = 1;              | optional bytes a = 1;
            optional M a = 1;                   | repeated M a = 1;
            required bool a = 1;                | optional bool a = 1;
            map<string, N> a = 1;               | reserved 1;
            map<string, N> a = 1;               | map<string, N> renamed = 1;
            optional bool a = 1;                | oneof o { bool a = 1; bool b = 2; }
            oneof o { bool a = 1; bool b = 2; } | oneof renamed { bool a = 1; bool b = 2; }
            oneof o { bool a = 1; bool b = 2; } | reserved 1, 2;
            """)
    void acceptsCompatibleChanges(String writer, String reader) throws Exception {
        assertThat(message(reader).incompatibilitiesWith(message(writer))).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            optional int32 a = 1;    | optional sint32 a = 1;        | M.a (number 1) is written as int32, but read as sint32
            optional float a = 1;    | optional fixed32 a = 1;       | M.a (number 1) is written as float
            optional N a = 1;        | optional M a = 1;             | M.a (number 1) is written as N, but read as M
            optional bytes a = 1;    | optional N a = 1;             | M.a (number 1) is written as bytes
            repeated int32 a = 1;    | optional int32 a = 1;         | M.a (number 1) is written as a list
            repeated string a = 1;   | optional string a = 1;        | M.a (number 1) is written as a list
            optional int64 a = 1;    | optional int32 a = 1;         | M.a (number 1) is written as int64, but read as int32
            optional int32 a = 1;    | optional uint64 a = 1;        | M.a (number 1) is written as int32, but read as uint64
            optional int32 a = 1;    | optional bool a = 1;          | M.a (number 1) is written as int32, but read as bool
            optional fixed32 a = 1;  | optional sfixed32 a = 1;      | M.a (number 1) is written as fixed32
            map<bool, N> a = 1;      | map<string, N> a = 1;         | M.AEntry.key
            optional N a = 1;        | required N a = 1;             | M.a (number 1) is required in the reader
            reserved 2;              | required N a = 1;             | M.a (number 1) is required in the reader
            required N a = 1;        | reserved 1;                   | M.a (number 1) is required in the writer
            message Inner {}         | reserved 1;                   | message M.Inner is missing
            oneof o { N a = 1; N b = 2; }          | oneof o { N a = 1; }          | M.b (number 2) is missing
            optional N a = 1; optional N b = 2;    | oneof o { N a = 1; N b = 2; } | together with a
            oneof o { N a = 1; } optional N b = 2; | oneof o { N a = 1; N b = 2; } | together with a
            """)
    void namesTheIncompatibleField(String writer, String reader, String reason) throws Exception {
        assertThat(message(reader).incompatibilitiesWith(message(writer)))
                .singleElement()
                .asString()
                .contains(reason);
    }

    @Test
    void optionalFieldsOfProto3AreNoOneofs() throws Exception {
        ParsedSchema optional = proto3("message M { optional bool a = 1; optional bool b = 2; }");
        ParsedSchema plain = proto3("message M { bool a = 1; }");
        assertThat(plain.incompatibilitiesWith(optional)).isEmpty();
        assertThat(optional.incompatibilitiesWith(plain)).isEmpty();
    }

    @Test
    void thePackageAndTheOrderOfMessagesMayChange() throws Exception {
        assertThat(proto3("package b; message N {} message M { N a = 1; }")
                        .incompatibilitiesWith(proto3("package a; message M { N a = 1; } message N {}")))
                .isEmpty();
    }

    @Test
    void comparesReferencedMessages() throws Exception {
        String text = "import 'n.proto'; message M { optional N n = 1; }";
        ParsedSchema writer = ProtobufSchema.parse(text, Map.of("n.proto", "message N { optional bool a = 1; }"));
        ParsedSchema reader = ProtobufSchema.parse(text, Map.of("n.proto", "message N { optional string a = 1; }"));
        assertThat(reader.incompatibilitiesWith(writer))
                .singleElement()
                .asString()
                .contains("N.a");
    }
}
