package io.millrace.schemas.json;

import static io.millrace.schemas.json.JsonSchemaTest.json;
import static io.millrace.schemas.json.JsonSchemaTest.parse;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.schemas.format.InvalidSchemaException;
import io.millrace.schemas.format.Mutations;
import io.millrace.testing.AlsoNightly;
import io.millrace.testing.Seeds;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class JsonSchemaCompatibilityTest {
    private static final List<String> VALUES = List.of(
            json("null true 0 1 1.5 2 3 '' 'a' 'bb' [] [1] ['a'] [1,1] [2,'a'] [[]] {} {'a':1} {'a':'a'} {'b':2} {'ab':null} {'a':2,'b':'bb'} {'a':{}}")
                    .split(" "));
    private static final List<String> KEYWORDS = List.of("""
            'type':'integer' 'type':'number' 'type':['string','null'] 'type':'object' 'type':'array' 'const':1 'enum':[1,'a',{}]
            'minimum':1 'exclusiveMinimum':1 'maximum':2 'exclusiveMaximum':2 'multipleOf':2 'multipleOf':1 'minLength':1
            'maxLength':1 'pattern':'a' 'minItems':1 'maxItems':1 'uniqueItems':true 'required':['a'] 'maxProperties':1
            'properties':{'a':@} 'properties':{'a':@,'b':@} 'additionalProperties':@ 'patternProperties':{'^a':@}
            'patternProperties':{'b':@} 'propertyNames':@ 'items':@ 'prefixItems':[@] 'contains':@ 'not':@ 'if':@,'then':@
            'anyOf':[@,@] 'oneOf':[@,@] 'allOf':[@,@] 'items':{'$ref':'#'} 'dependencies':{'a':@}
            """.split("\\s+"));

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {'type':'number'} | {'type':'integer'} | 'type' lacks number
            {'enum':['a','b']} | {'const':'a'} | rejects 'b'
            {'type':'string'} | {'enum':['a']} | 'enum'
            {'minimum':1} | {'exclusiveMinimum':1} | 'exclusiveMinimum'
            {'maxLength':3} | {'maxLength':2} | 'maxLength'
            {'multipleOf':0.1} | {'multipleOf':0.3} | 'multipleOf'
            {} | {'required':['a']} | 'f.a': it is 'required'
            {} | {'properties':{'a':{'type':'string'}}} | 'f.a': the reader restricts it
            {} | {'additionalProperties':false} | additionalProperties
            {'properties':{'a':{'type':'string'}},'unevaluatedProperties':false} | {'unevaluatedProperties':false} | 'f.a': the writer allows it
            {'allOf':[{'properties':{'a':{'type':'string'}}}],'unevaluatedProperties':false} | {'unevaluatedProperties':false} | 'f.a': the writer allows it
            {'properties':{'a':{}},'additionalProperties':false} | {'additionalProperties':false} | 'f.a': the writer allows it
            {'patternProperties':{'a':{'minimum':1}}} | {'patternProperties':{'a':{'minimum':2}}} | 'minimum'
            {'items':{'type':'number'}} | {'items':[{'type':'integer'}],'additionalItems':false} | 'f[0]'
            {'type':'number'} | {'$ref':'money.json#/$defs/sum'} | 'multipleOf'
            {'oneOf':[{'type':'null'},{'type':'number'}]} | {'type':['null','integer']} | 'type' lacks number
            {'anyOf':[{'type':'null'},{'type':'number'}]} | {'anyOf':[{'type':'null'}]} | 'anyOf'
            {'anyOf':[{'minimum':1},{'maximum':2}]} | {'oneOf':[{'minimum':1},{'maximum':2}]} | several alternatives
            {'minimum':1,'maximum':3} | {'allOf':[{'minimum':1},{'maximum':2}]} | 'maximum'
            {'pattern':'(?=a)','title':'new'} | {'pattern':'(?=a)','uniqueItems':true} | 'uniqueItems'
            {} | {'pattern':'a'} | 'pattern' cannot be checked
            {} | {'if':{'minimum':1},'then':false} | 'if' cannot be checked
            """)
    void wideningIsCompatibleAndNarrowingNamesTheField(String wide, String narrow, String reason) throws Exception {
        JsonSchema wider = parse("{'properties':{'next':{'$ref':'#'},'f':" + wide + "}}");
        JsonSchema narrower = parse("{'properties':{'next':{'$ref':'#'},'f':" + narrow + "}}");
        assertThat(wider.incompatibilitiesWith(narrower)).isEmpty();
        assertThat(narrower.incompatibilitiesWith(wider)).first().asString().contains("Field 'f", reason);
    }

    @Test
    void anEventTypeWithItsOwnConstantCanBeAdded() throws Exception {
        assertThat(events(41).incompatibilitiesWith(events(40))).isEmpty();
        assertThat(events(40).incompatibilitiesWith(events(41)))
                .first()
                .asString()
                .contains("'kind'", "40");
    }

    @Test
    void aConditionalUnevaluatedKeywordIsNamedAsTheObstacle() throws Exception {
        String rest = "'anyOf':[{'required':['b']},{}],'unevaluatedProperties':false}";
        assertThat(parse("{'properties':{'a':{'type':'string'}}," + rest).incompatibilitiesWith(parse("{" + rest)))
                .isNotEmpty()
                .allMatch(reason -> reason.contains("'unevaluatedProperties' cannot be checked"));
    }

    @Test
    void aChangeInAReferenceIsFound() throws Exception {
        String text = json("{'not':{'$ref':'r'}}");
        assertThat(JsonSchema.parse(text, Map.of("r", json("{'minimum':1}")))
                        .incompatibilitiesWith(JsonSchema.parse(text, Map.of("r", json("{'minimum':2}")))))
                .singleElement()
                .asString()
                .contains("'not'");
    }

    @Test
    void aComparisonHasBoundedWorkAndDepth() throws Exception {
        JsonSchema cases = parse("{'allOf':[" + "{'anyOf':[{},{}]},".repeat(60) + "{'anyOf':[{'minimum':2}]}]}");
        assertThat(parse("{'minimum':1}").incompatibilitiesWith(cases))
                .singleElement()
                .asString()
                .contains("too complex");
        String chain = IntStream.range(0, 2_000)
                .mapToObj(i -> "'d" + i + "':{'patternProperties':{'a':{'$ref':'#/d" + (i + 1) + "'}}},")
                .collect(Collectors.joining());
        assertThat(parse("{'$ref':'#/d0'," + chain + "'d2000':{}}").incompatibilitiesWith(parse("{}")))
                .singleElement()
                .asString()
                .contains("nesting exceeds");
    }

    @Test
    void longDivisionsCountAsWork() throws Exception {
        JsonSchema writer = parse("{'allOf':[" + "{'multipleOf':1e999},".repeat(100) + "{}]}");
        assertThat(parse("{'multipleOf':3e-999}").incompatibilitiesWith(writer))
                .singleElement()
                .asString()
                .contains("too complex");
    }

    @Seeds(4)
    @AlsoNightly
    void aCompatibleReaderAcceptsEveryValueOfTheWriter(long seed) throws Exception {
        Random random = new Random(seed);
        Map<JsonSchema, List<String>> accepted = new LinkedHashMap<>();
        for (int i = 0; i < 40; i++) {
            JsonSchema schema = parse(randomSchema(random, 2));
            accepted.put(
                    schema,
                    VALUES.stream()
                            .filter(value -> Mutations.assertTypedAndBounded(
                                            value, () -> schema.encode(json(value), null))
                                    .isEmpty())
                            .toList());
        }
        accepted.forEach((reader, read) -> accepted.forEach((writer, written) -> {
            if (reader.incompatibilitiesWith(writer).isEmpty()) {
                assertThat(written)
                        .as("%s reads %s", reader.canonicalText(), writer.canonicalText())
                        .isSubsetOf(read);
            }
        }));
    }

    private static String randomSchema(Random random, int depth) {
        if (depth == 0 || random.nextInt(12) == 0) {
            return String.valueOf(random.nextBoolean());
        }
        String text = random.ints(1L + random.nextInt(depth + 1), 0, KEYWORDS.size())
                .mapToObj(KEYWORDS::get)
                .collect(Collectors.joining(",", "{", "}"));
        for (int at = text.indexOf('@'); at >= 0; at = text.indexOf('@')) {
            text = text.substring(0, at) + randomSchema(random, depth - 1) + text.substring(at + 1);
        }
        return text;
    }

    private static JsonSchema events(int count) throws InvalidSchemaException {
        return parse(IntStream.range(0, count)
                .mapToObj(i -> "{'type':'object','required':['kind'],'properties':{'kind':{'const':" + i + "}}}")
                .collect(Collectors.joining(",", "{'oneOf':[", "]}")));
    }
}
