package io.millrace.schemas.json;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.schemas.format.InvalidDataException;
import io.millrace.schemas.format.InvalidSchemaException;
import io.millrace.schemas.format.Mutations;
import io.millrace.schemas.format.Payloads;
import io.millrace.testing.AlsoNightly;
import io.millrace.testing.Seeds;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

final class JsonSchemaTest {
    private static final Map<String, String> REFERENCES =
            Map.of("money.json", json("{'$defs':{'sum':{'type':'number','multipleOf':0.01}}}"));
    private static final String ORDER = json("""
            {'$id':'app://shop/order.json','type':'object','required':['id'],'additionalProperties':false,
             'patternProperties':{'^x-':{'not':{'type':'null'}}},'dependencies':{'sum':['id']},
             'properties':{'id':{'type':'integer','minimum':1},'sum':{'$ref':'money.json#/$defs/sum'},
               'state':{'oneOf':[{'const':'new'},{'enum':['paid',3]}]},'previous':{'$ref':'#'},
               'tags':{'type':['array','null'],'uniqueItems':true,'items':{'$ref':'#tag'}}},
             '$defs':{'tag':{'$anchor':'tag','type':'string','pattern':'^[a-z]+$','maxLength':5}}}
            """);
    private static final String RECORD = json(
            "{'id':9223372036854775807,'sum':1.10,'state':'paid','tags':['a','b'],'x-y':[1e3,'ü'],'previous':{'id':1}}");

    /** Tests write JSON with single quotes. */
    static String json(String text) {
        return text.replace('\'', '"');
    }

    static JsonSchema parse(String text) throws InvalidSchemaException {
        return JsonSchema.parse(json(text), REFERENCES);
    }

    @Test
    void onlyNormalizingChangesTheOrder() throws Exception {
        JsonSchema schema = parse("\uFEFF{\r\n'required': ['b', 'a'],\r\n'default': {'type': [2, 1]}}");
        assertThat(schema.canonicalText()).isEqualTo(json("{'required':['b','a'],'default':{'type':[2,1]}}"));
        assertThat(schema.normalizedText()).isEqualTo(json("{'default':{'type':[2,1]},'required':['a','b']}"));
    }

    @Test
    void numbersKeepTheirSpelling() throws Exception {
        JsonSchema schema = parse(ORDER);
        assertThat(Payloads.decode(schema, schema.encode(RECORD, null))).isEqualTo(RECORD);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "'type':'text'",
                "'required':true",
                "'minLength':-1",
                "'pattern':'('",
                "'multipleOf':0",
                "'items':1",
                "'$ref':'#/none'"
            })
    void anInvalidKeywordIsNamed(String keyword) {
        assertThatThrownBy(() -> parse("{'properties':{'zip':{" + keyword + "}}}"))
                .isInstanceOf(InvalidSchemaException.class)
                .hasMessageContaining("#/properties/zip/" + keyword.split("'")[1]);
    }

    @Test
    void nothingIsLoaded(@TempDir Path directory) throws Exception {
        String file = Files.writeString(directory.resolve("schema.json"), "false")
                .toUri()
                .toString();
        for (String uri : List.of(file, "classpath:draft-07/schema")) {
            assertThatThrownBy(() -> parse("{'$ref':'" + uri + "'}"))
                    .hasMessageContaining("URLs and files are not opened");
            assertThatThrownBy(
                            () -> parse("{'$schema':'" + uri + "','minimum':2}").encode("1", null))
                    .hasMessageContaining("minimum");
            assertThat(JsonSchema.parse(json("{'$ref':'" + uri + "'}"), Map.of(uri, "true"))
                            .encode("1", null))
                    .hasSize(1);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {} | 'id'
            {'id':1,'other':1} | 'other'
            {'id':1,'sum':0.001} | Field 'sum'
            {'id':1,'x-a':null} | Field 'x-a': must not match
            {'id':1,'previous':{'id':1,'tags':['a','B']}} | Field 'previous.tags[1]'
            {'id':1} 2 | more text follows
            """)
    void encodingValidates(String value, String reason) {
        assertThatThrownBy(() -> parse(ORDER).encode(json(value), null))
                .isInstanceOf(InvalidDataException.class)
                .hasMessageContaining(reason);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {'minimum':1,'exclusiveMinimum':true} | 2 | 1
            {'items':[{'type':'string'}],'additionalItems':false} | ['a'] | ['a','b']
            {'multipleOf':3} | 9007199254740993 | 9007199254740997
            {'uniqueItems':true} | [9007199254740992,9007199254740993] | [1,1.0]
            {'const':{'a':[1]}} | {'a':[1.0]} | {'a':[1.5]}
            {'type':'integer','maximum':9007199254740992} | 9007199254740992 | 9007199254740993
            {'dependencies':{'a':['b']}} | {'b':1} | {'a':1}
            {'$schema':'draft-07','$ref':'#/a%20b','a b':{'minimum':1},'maximum':1} | 2 | 0
            {'$schema':'draft-07','items':{'$id':'x','$ref':'#/a'},'a':{'minimum':1}} | [1] | [0]
            {'$ref':'#/a','a':{'minimum':1},'maximum':1} | 1 | 2
            {'allOf':[{'properties':{'a':{}}}],'unevaluatedProperties':false} | {'a':1} | {'b':1}
            """)
    void theKeywordsOfEachDraftApply(String text, String valid, String invalid) throws Exception {
        assertThat(parse(text).encode(json(valid), null)).hasSize(valid.length());
        assertThatThrownBy(() -> parse(text).encode(json(invalid), null)).isInstanceOf(InvalidDataException.class);
    }

    @Test
    void anIntegerBeyondTheRangeOfADoubleIsValidated() throws Exception {
        assertThat(parse("{'multipleOf':2}").encode("2".repeat(400), null)).hasSize(400);
    }

    @Test
    void aPayloadMustBeOneValueInUtf8() {
        for (String payload : List.of("", "{", "{} {}", "\"ü\"", "[".repeat(101) + "]".repeat(101))) {
            assertThatThrownBy(() -> Payloads.decode(parse("{}"), payload.getBytes(StandardCharsets.ISO_8859_1)))
                    .isInstanceOf(InvalidDataException.class);
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            ^(.*a){40}$ | does not match
            ((a{999}){999}){999} | too large
            ^(?!b) | RE2 syntax
            """)
    void patternsTakeBoundedTime(String pattern, String reason) throws Exception {
        JsonSchema schema = parse("{'items':{'pattern':'" + pattern + "'}}");
        assertThatThrownBy(() -> schema.encode(json("['" + "a".repeat(200) + "!']"), null))
                .isInstanceOf(InvalidDataException.class)
                .hasMessageContainingAll("'[0]'", reason);
    }

    @Test
    void referencesTakeBoundedTime() throws Exception {
        String levels = IntStream.range(0, 60)
                .mapToObj(i ->
                        "'d" + i + "':{'allOf':[{'$ref':'#/dN'},{'$ref':'#/dN'}]},".replace("N", String.valueOf(i + 1)))
                .collect(Collectors.joining());
        JsonSchema doubling = parse("{'$ref':'#/d0'," + levels + "'d60':{'type':'number'}}");
        assertThat(Mutations.assertTypedAndBounded("doubling", () -> doubling.encode("1", null)))
                .contains("too many steps");
        assertThat(doubling.incompatibilitiesWith(parse("{'type':'integer'}"))).isEmpty();
        assertThatThrownBy(() -> parse("{'$ref':'#'}").encode("1", null)).hasMessageContaining("nesting exceeds");
        assertThatThrownBy(() -> parse("{'allOf':[" + "{},".repeat(50_000) + "{}]}"))
                .hasMessageContaining("50000 subschemas");
    }

    @Seeds(4)
    @AlsoNightly
    void mutationsGiveOnlyTypedErrors(long seed) throws Exception {
        Mutations mutations = new Mutations(seed);
        mutations.checkSchemas(JsonSchema::parse, ORDER, REFERENCES, RECORD);
        mutations.checkRecords(parse(ORDER), RECORD);
    }
}
