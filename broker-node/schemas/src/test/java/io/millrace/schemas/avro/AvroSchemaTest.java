package io.millrace.schemas.avro;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.schemas.format.InvalidSchemaException;
import io.millrace.schemas.format.Payloads;
import java.util.ArrayList;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.avro.Schema;
import org.apache.avro.SchemaCompatibility;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class AvroSchemaTest {
    private static final String MONEY = record("shop.Money", "{'name':'cents','type':'long'}");

    /** Tests write JSON with single quotes. */
    static String json(String text) {
        return text.replace('\'', '"');
    }

    static String record(String name, String fields) {
        return json("{'type':'record','name':'" + name + "','fields':[" + fields + "]}");
    }

    static AvroSchema parse(String text) throws InvalidSchemaException {
        return AvroSchema.parse(json(text), Map.of());
    }

    /** Returns a type that doubles with each level, because both fields of a record have the same type. */
    static String doubling(String leaf, int levels) {
        String type = record("R0", "{'name':'leaf','type':'" + leaf + "','default':null}");
        for (int i = 1; i <= levels; i++) {
            type = record(
                    "R" + i,
                    "{'name':'a','default':{},'type':" + type + "},{'name':'b','default':{},'type':'R" + (i - 1)
                            + "'}");
        }
        return type;
    }

    @Test
    void aPrimitiveHasOneCanonicalText() throws Exception {
        assertThat(parse("{'type':'string'}").canonicalText()).isEqualTo("\"string\"");
        assertThat(parse("\uFEFF{\r\n'type': 'string' // a key\r\n}\r\n").canonicalText())
                .isEqualTo("\"string\"");
    }

    @Test
    void redundantNamespacesDoNotChangeTheCanonicalText() throws Exception {
        String plain = "{'name':'a','type':{'type':'record','name':'In','fields':[]}},{'name':'b','type':'In'}";
        String redundant =
                plain.replace("'fields'", "'namespace':'x','fields'").replace("'type':'In'", "'type':{'type':'x.In'}");
        assertThat(parse(record("x.Out", redundant)).canonicalText())
                .isEqualTo(parse(record("x.Out", plain)).canonicalText());
    }

    @Test
    void theCanonicalTextIsWhatAJavaClientSends() throws Exception {
        assertThat(parse(AvroRecordsTest.ORDER).canonicalText())
                .isEqualTo(new Schema.Parser().parse(AvroRecordsTest.ORDER).toString());
    }

    @Test
    void normalizingSortsPropertiesAndAliases() throws Exception {
        AvroSchema first = parse(record("R", "{'name':'a','type':'int','y':1,'x':2,'aliases':['c','b']}"));
        AvroSchema second = parse(record("R", "{'name':'a','type':'int','x':2,'y':1,'aliases':['b','c']}"));
        assertThat(first.normalizedText()).isEqualTo(second.canonicalText()).isNotEqualTo(first.canonicalText());
    }

    @Test
    void referencedTypesAreUsedButNotPrinted() throws Exception {
        Map<String, String> references = new LinkedHashMap<>();
        references.put("money", MONEY);
        references.put("paid", record("shop.Paid", "{'name':'sum','type':'Money'}"));
        references.put("refund", record("shop.Refund", "{'name':'back','type':" + MONEY + "}"));
        AvroSchema schema = AvroSchema.parse(json("['shop.Paid', 'shop.Refund']"), references);
        assertThat(schema.canonicalText()).isEqualTo(json("['shop.Paid','shop.Refund']"));
        assertThat(Payloads.decode(schema, new byte[] {2, 6})).isEqualTo(json("{'back':{'cents':3}}"));
        assertThatThrownBy(() -> AvroSchema.parse(MONEY, Map.of("broken", "{")))
                .hasMessageContainingAll("'broken'", "line 1");
    }

    @Test
    void schemasOfOlderLibrariesAreReadable() throws Exception {
        AvroSchema schema = parse(
                record("db-1.Row", "{'name':'a','type':{'type':'enum','name':'E','symbols':['X']},'default':null}"));
        assertThat(Payloads.decode(schema, new byte[1])).isEqualTo(json("{'a':'X'}"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            'strng' | 'strng' is unknown
            ['int','int'] | Duplicate
            {'type':'array'} | expected a type
            {'type':'enum','name':'E','symbols':['a b']} | 'a b' is invalid
            {'type':'fixed','name':'F'} | size
            {'type':'fixed','name':'Out','size':1} | two different definitions
            {'type':'record','name':'Out','fields':[]} | inside itself
            {'type':'record','name':'X'} | 'fields'
            """)
    void anInvalidTypeNamesItsField(String type, String reason) {
        String inner = record("In", "{'name':'zip','type':" + type + "}");
        assertThatThrownBy(() -> parse(record("Out", "{'name':'address','type':['null'," + inner + "]}")))
                .isInstanceOf(InvalidSchemaException.class)
                .hasMessageContainingAll("'address.zip'", reason);
    }

    @Test
    void limitsAreNamed() {
        assertThatThrownBy(() -> parse("'int'" + " ".repeat(1 << 20))).hasMessageContaining("limit is 1048576");
        assertThatThrownBy(() -> parse("{'type':'array','items':".repeat(101) + "'int'" + "}".repeat(101)))
                .hasMessageContainingAll("nesting", "100");
        assertThatThrownBy(() -> parse("'\0i\0n\0t\0'\0")).hasMessageContaining("UTF-16");
        assertThatThrownBy(() -> AvroSchema.parse(MONEY, copies(1_001, MONEY)))
                .hasMessageContaining("1001 direct and indirect");
        assertThatThrownBy(() -> AvroSchema.parse(MONEY, copies(5, MONEY + " ".repeat(1_000_000))))
                .hasMessageContaining("with its references");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {'name':'zip','type':'int'} | type int cannot read the writer's type long
            {'name':'zip2','type':'int'} | no default
            {'name':'zip2','type':'int','default':null} | default does not match
            {'name':'zip','type':'long','aliases':['city']} | several fields
            """)
    void anIncompatibilityNamesItsFieldInsideAUnion(String field, String reason) throws Exception {
        String template = record("Out", "{'name':'address','type':['null'," + record("In", "FIELDS") + "]}");
        AvroSchema writer =
                parse(template.replace("FIELDS", "{'name':'zip','type':'long'},{'name':'city','type':'long'}"));
        assertThat(parse(template.replace("FIELDS", field)).incompatibilitiesWith(writer))
                .singleElement()
                .asString()
                .contains("'address.zip", reason);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            bytes decimal 9 2            | bytes decimal 9 4             | false
            bytes decimal 9 2            | bytes decimal 12 2            | true
            bytes decimal 9 2            | bytes big-decimal             | false
            bytes decimal 9 2            | string none                   | false
            bytes none                   | bytes decimal 9 2             | false
            long timestamp-millis        | long timestamp-micros         | false
            long timestamp-millis        | long local-timestamp-millis   | false
            int date                     | long timestamp-millis         | false
            int time-millis              | long time-micros              | false
            long none                    | long timestamp-millis         | true
            string uuid                  | string none                   | true
            """)
    void aLogicalTypeMustKeepTheMeaningOfStoredValues(String writer, String reader, boolean isCompatible)
            throws Exception {
        for (String outer : List.of("T", "['null',T,'double']", "{'type':'array','items':T}")) {
            assertThat(logical(outer, reader).incompatibilitiesWith(logical(outer, writer)))
                    .as(outer)
                    .hasSize(isCompatible ? 0 : 1)
                    .allMatch(reason -> reason.contains("another meaning"));
        }
    }

    /** The words are the type, the logical type, and optionally the precision and the scale. */
    private static AvroSchema logical(String outer, String words) throws InvalidSchemaException {
        List<String> parts = List.of(words.split(" "));
        String digits = parts.size() == 2 ? "" : ",'precision':" + parts.get(2) + ",'scale':" + parts.get(3);
        return parse(outer.replace(
                "T", "{'type':'" + parts.get(0) + "','logicalType':'" + parts.get(1) + "'" + digits + "}"));
    }

    @Test
    void aSchemaWithAnAmbiguousAliasReadsItself() throws Exception {
        String text = record("R", "{'name':'a','type':'int','aliases':['b']},{'name':'b','type':'int'}");
        assertThat(parse(text).incompatibilitiesWith(parse(text))).isEmpty();
    }

    @Test
    void aBranchFromAnotherNamespaceDoesNotHideAnIncompatibility() throws Exception {
        String union = "[" + record("a.Event", "") + "," + record("b.Event", "{'name':'id','type':'long'}") + "]";
        assertThat(parse(union.replace("long", "string")).incompatibilitiesWith(parse(union)))
                .singleElement()
                .asString()
                .contains("'id'");
    }

    @Test
    void aFloatingPointDefaultMayHaveQuotes() throws Exception {
        String text =
                record("R", "{'name':'a','type':'double','default':'0.5'},{'name':'b','type':'float','default':'NaN'}");
        assertThat(parse(text).canonicalText())
                .isEqualTo(new Schema.Parser().parse(text).toString());
        assertThat(parse(text).incompatibilitiesWith(parse(record("R", "")))).isEmpty();
    }

    @Test
    void aSharedTypeIsComparedOnce() throws Exception {
        assertThat(parse(doubling("int", 31)).incompatibilitiesWith(parse(doubling("long", 31))))
                .hasSize(10)
                .allMatch(message -> message.contains(".leaf'"));
    }

    @Test
    void compatibilityAgreesWithTheLibrary() throws Exception {
        List<String> types = new ArrayList<>(json("""
                'boolean'
                'int'
                'long'
                'float'
                'double'
                'string'
                'bytes'
                {'type':'fixed','name':'F','size':1}
                {'type':'fixed','name':'F','size':2}
                {'type':'enum','name':'E','symbols':['A','B']}
                {'type':'enum','name':'x.E','symbols':['A']}
                {'type':'enum','name':'D','aliases':['E'],'symbols':['C'],'default':'C'}
                {'type':'record','name':'L','fields':[{'name':'next','type':['null','L']}]}
                {'type':'record','name':'L','fields':[{'name':'next','type':'L'},{'name':'n','type':'int','default':1}]}
                {'type':'record','name':'L','fields':[{'name':'m','aliases':['n'],'type':'long'}]}
                """).lines().toList());
        for (String type : List.copyOf(types)) {
            Stream.of("['null',T]", "{'type':'array','items':T}", "{'type':'map','values':[T]}")
                    .forEach(outer -> types.add(json(outer).replace("T", type)));
        }
        IdentityHashMap<Schema, AvroSchema> schemas = new IdentityHashMap<>();
        for (String type : types) {
            schemas.put(new Schema.Parser().parse(type), parse(type));
        }
        schemas.forEach((reader, ourReader) -> schemas.forEach((writer, ourWriter) -> assertThat(
                        ourReader.incompatibilitiesWith(ourWriter).isEmpty())
                .as("%s reads %s", reader, writer)
                .isEqualTo(SchemaCompatibility.checkReaderWriterCompatibility(reader, writer)
                        .getResult()
                        .getIncompatibilities()
                        .isEmpty())));
    }

    private static Map<String, String> copies(int count, String text) {
        return IntStream.range(0, count).boxed().collect(Collectors.toMap(i -> "r" + i, i -> text));
    }
}
