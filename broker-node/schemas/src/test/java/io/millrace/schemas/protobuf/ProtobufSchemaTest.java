package io.millrace.schemas.protobuf;

import static io.millrace.schemas.protobuf.Protos.base64;
import static io.millrace.schemas.protobuf.Protos.json;
import static io.millrace.schemas.protobuf.Protos.parse;
import static io.millrace.schemas.protobuf.Protos.proto3;
import static java.util.stream.Collectors.joining;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.common.base.Ascii;
import com.google.protobuf.DescriptorProtos;
import com.google.protobuf.DescriptorProtos.DescriptorProto;
import com.google.protobuf.DescriptorProtos.FieldDescriptorProto;
import com.google.protobuf.DescriptorProtos.FileDescriptorProto;
import com.google.protobuf.Descriptors.Descriptor;
import com.google.protobuf.Descriptors.FileDescriptor;
import com.google.protobuf.Duration;
import io.millrace.schemas.format.InvalidSchemaException;
import io.millrace.schemas.format.Mutations;
import io.millrace.schemas.format.ParsedSchema;
import io.millrace.schemas.format.Payloads;
import io.millrace.testing.AlsoNightly;
import io.millrace.testing.Checkout;
import io.millrace.testing.Seeds;
import java.io.IOException;
import java.nio.file.Files;
import java.util.Base64;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class ProtobufSchemaTest {
    private static FileDescriptorProto descriptor(ParsedSchema schema) throws IOException {
        return FileDescriptorProto.parseFrom(Base64.getDecoder().decode(schema.serializedText()));
    }

    private static Map<String, String> references(FileDescriptor file) {
        Map<String, String> references = new LinkedHashMap<>();
        for (FileDescriptor imported : file.getDependencies()) {
            references.putAll(references(imported));
            references.put(imported.getName(), base64(imported.toProto()));
        }
        return references;
    }

    @Test
    void aTextAndItsDescriptorFromProtocHaveTheSameCanonicalText() throws Exception {
        for (Descriptor message : List.of(
                io.millrace.internal.v1.ShardCommand.getDescriptor(),
                io.millrace.v1.CreateTopicRequest.getDescriptor())) {
            FileDescriptor file = message.getFile();
            String text = Files.readString(Checkout.root().resolve("proto/src/main/protobuf/" + file.getName()));
            assertThat(ProtobufSchema.parse(text, references(file)).canonicalText())
                    .contains("message " + message.getName())
                    .isEqualTo(ProtobufSchema.parse(base64(file.toProto()), references(file))
                            .canonicalText());
        }
    }

    @Test
    void everyDeclarationSurvivesBothForms() throws Exception {
        ParsedSchema schema = parse(Protos.LEGACY);
        assertThat(schema.canonicalText()).isEqualTo(Protos.LEGACY);
        assertThat(parse(schema.serializedText()).canonicalText()).isEqualTo(Protos.LEGACY);
    }

    @Test
    void theDescriptorHasResolvedTypesAndJsonNames() throws Exception {
        DescriptorProto order = descriptor(parse(Protos.ORDER)).getMessageType(0);
        assertThat(order.getField(0).getJsonName()).isEqualTo("orderId");
        assertThat(order.getField(3).getTypeName()).isEqualTo(".shop.State");
        assertThat(order.getField(3).getType()).isEqualTo(FieldDescriptorProto.Type.TYPE_ENUM);
        assertThat(order.getOneofDeclList()).map(oneof -> oneof.getName()).containsExactly("payment", "_token");
        assertThat(order.getNestedTypeList()).map(DescriptorProto::getName).containsExactly("LinesEntry", "Line");
    }

    @Test
    void commentsByteOrderMarksAndLineEndsDoNotMatter() throws Exception {
        String text = "\uFEFF/* it's { */" + Protos.ORDER.replace("\n", " // option map_entry \"\r\n");
        assertThat(parse(text).canonicalText()).isEqualTo(parse(Protos.ORDER).canonicalText());
    }

    @Test
    void literalsMeanTheSameAsInProtoc() throws Exception {
        String text =
                "message M { optional double a = 010 [default = 1e+3]; optional string b = 0x10 [default = 'ü' '\\u00fc//']; }";
        assertThat(parse(text).canonicalText()).contains("a = 8 [default = 1000.0]", "b = 16 [default = \"üü//\"]");
    }

    @Test
    void declaredMapEntriesStayOnlyWhereTheyAffectIndexes() throws Exception {
        String map =
                "repeated AEntry a = 1; message AEntry { option map_entry = true; string key = 1; bool value = 2; }";
        assertThat(proto3("message M { " + map + " }").canonicalText())
                .isEqualTo(proto3("message M { map<string, bool> a = 1; }").canonicalText());
        assertThat(proto3("message M { " + map + " message N {} }").canonicalText())
                .containsSubsequence("message AEntry", "message N");
    }

    @Test
    void normalizationSortsFieldsAndKeepsIndexesAndDefaults() throws Exception {
        ParsedSchema one = parse(
                "message Z { map<bool, Z> b = 2; message N {} map<bool, Z> a = 1; oneof o { E d = 4; E c = 3; } } message A {} enum E { X = 5; Y = 2; W = 1; }");
        ParsedSchema other = parse(
                "enum E { X = 5; W = 1; Y = 2; } message Z { oneof o { E c = 3; E d = 4; } map<bool, Z> a = 1; message N {} map<bool, Z> b = 2; } message A {}");
        assertThat(one.canonicalText()).isNotEqualTo(other.canonicalText());
        assertThat(one.normalizedText()).isEqualTo(other.normalizedText()).containsSubsequence("X = 5", "W = 1");
        assertThat(parse(one.normalizedText()).encode("{}", "Z.N")).containsExactly(4, 0, 2);
    }

    @ParameterizedTest
    @CsvSource({
        "google/protobuf/api, google.protobuf.Api",
        "google/protobuf/field_mask, google.protobuf.FieldMask",
        "google/type/datetime, google.type.DateTime",
        "google/type/color, google.type.Color",
        "confluent/meta, confluent.Meta",
        "confluent/types/decimal, confluent.type.Decimal"
    })
    void wellKnownTypesNeedNoReference(String file, String type) throws Exception {
        assertThat(proto3("import '" + file + ".proto'; message M { " + type + " a = 1; }")
                        .canonicalText())
                .contains("." + type + " a = 1;");
    }

    @Test
    void wellKnownTypesMayAlsoBeRegistered() throws Exception {
        Map<String, String> references = new HashMap<>();
        for (FileDescriptor file : List.of(
                DescriptorProtos.getDescriptor(), Duration.getDescriptor().getFile())) {
            references.put(file.getName(), parse(base64(file.toProto())).canonicalText());
        }
        ParsedSchema schema = ProtobufSchema.parse(Protos.ORDER, references);
        assertThat(Payloads.decode(schema, schema.encode(Protos.ORDER_JSON, null)))
                .isEqualTo(Protos.ORDER_JSON);
    }

    @Test
    void anOptionFromAReferenceCanBeExtended() throws Exception {
        Map<String, String> references = Map.of("rules.proto", """
                import 'google/protobuf/descriptor.proto';
                message Rules { extensions 10 to max; }
                extend google.protobuf.FieldOptions { optional Rules rules = 5000; }""");
        ParsedSchema schema = ProtobufSchema.parse("""
                import 'rules.proto';
                extend Rules { optional bool even = 10; }
                message M { optional int32 a = 1 [(rules).(even) = true]; }""", references);
        assertThat(ProtobufSchema.parse(schema.serializedText(), references).canonicalText())
                .contains("(rules) = { [even]: true }")
                .isEqualTo(schema.canonicalText());
    }

    @Test
    void anInvalidReferenceIsNamed() {
        assertThatThrownBy(() -> ProtobufSchema.parse("import 'a.proto';", Map.of("a.proto", "import 'a.proto';")))
                .isInstanceOf(InvalidSchemaException.class)
                .hasMessageStartingWith("The reference a.proto is invalid");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            message M { Missing a = 1; }                      | M.a: "Missing" is not defined
            message M { bool a = 1; bool b = 1; }             | M.b: Field number 1
            message M { bool a = 536870912; }                 | M.a: the highest field number
            message M { reserved 1 to 3; bool a = 3; }        | [a] have reserved numbers
            message M { reserved "a"; bool a = 1; }           | name a is reserved
            message M { map<float, bool> a = 1; }             | M.AEntry: a map key
            message M { option map_entry = true; }            | M: a map entry
            message M { bool a = 1 [default = true]; }        | M.a: proto3 has no default
            message M { bool a = 1 [deprecated = 7]; }        | M.a: invalid option
            message M { repeated group G = 1 {} }             | M uses a group
            message M { bool a = 1 }                          | line 1
            message M {} /* open                              | line 1: unexpected or unclosed /
            import "google/type/../../wire/extensions.proto"; | needs a reference
            """)
    void anInvalidTextIsRefusedWithItsCause(String declarations, String reason) {
        assertThatThrownBy(() -> proto3(declarations))
                .isInstanceOf(InvalidSchemaException.class)
                .hasMessageContaining(reason);
    }

    @Test
    void aDescriptorThatCannotBePrintedIsRefused() throws Exception {
        FileDescriptorProto file = descriptor(
                proto3("import 'confluent/meta.proto'; message M { bool a = 1 [(confluent.field_meta).doc = 'x']; }"));
        assertThat(refusal(base64(file.toBuilder().clearDependency().build()))).contains("M.a", "1088");
        assertThat(refusal(base64(file.toBuilder().setSyntax("editions").build())))
                .contains("editions");
        assertThat(refusal("hello")).contains("neither");
        assertThat(refusal(" ")).contains("empty");
    }

    @Test
    void limitsApplyBeforeTheParserRecurses() throws Exception {
        ParsedSchema deepest = parse("message M {".repeat(100) + "}".repeat(100));
        assertThat(parse(deepest.serializedText()).canonicalText()).isEqualTo(deepest.canonicalText());
        assertThat(refusal("message M {".repeat(101) + "}".repeat(101))).contains("nesting");
        assertThat(refusal("message M {" + "map<".repeat(100_000))).contains("nesting");
        assertThat(refusal("option a = " + "[".repeat(100_000))).contains("nesting");
        assertThat(refusal("option (a)" + ".a".repeat(100_000) + " = 1;")).contains("nesting");
        assertThat(refusal("message M {}".repeat(2_001))).contains("top-level declarations");
        assertThat(refusal("option a = 1;".repeat(1_001))).contains("1000 options");
        assertThat(refusal("option a = " + "9".repeat(500_000))).contains("too long");
        assertThat(refusal("message M { optional int32 a = 1 [default = \"" + "9".repeat(2_000) + "\"]; }"))
                .contains("too long");
        assertThat(refusal("package " + "a".repeat(500_000) + ";")).contains("512 characters");
        assertThat(refusal("option go_package = '" + "ü".repeat(140_000) + "';"))
                .contains("with escapes");
        String fields = IntStream.range(1, 2_100)
                .mapToObj(i -> "optional M f" + i + " = " + i + ";")
                .collect(joining());
        assertThat(refusal("package " + "a".repeat(500) + "; message M {" + fields + "}"))
                .contains("canonical text");
        assertThat(refusal("//\n".repeat(20_000) + "option go_package = '" + "\\n".repeat(50_000)))
                .contains("line 20001");
    }

    private static String refusal(String text) {
        return Mutations.assertTypedAndBounded(Ascii.truncate(text, 50, ""), () -> parse(text));
    }

    @Seeds(2)
    @AlsoNightly
    void mutatedSchemasGiveTypedErrors(long seed) throws Exception {
        Mutations mutations = new Mutations(seed);
        mutations.checkSchemas(ProtobufSchema::parse, Protos.ORDER, Map.of(), Protos.ORDER_JSON);
        mutations.checkSchemas(ProtobufSchema::parse, Protos.LEGACY, Map.of(), json("{'id':1,'sizes':[2]}"));
        for (String text : List.of(Protos.ORDER, Protos.LEGACY)) {
            byte[] descriptor = descriptor(parse(text)).toByteArray();
            for (int i = 0; i < 200; i++) {
                String mutated = Base64.getEncoder().encodeToString(mutations.mutate(descriptor));
                Mutations.assertTypedAndBounded(
                        mutated,
                        () -> assertThat(refusal(parse(mutated).normalizedText()))
                                .isEmpty());
            }
        }
    }
}
