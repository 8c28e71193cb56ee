package io.millrace.schemas.avro;

import static io.millrace.schemas.avro.AvroSchemaTest.json;
import static io.millrace.schemas.avro.AvroSchemaTest.parse;
import static io.millrace.schemas.avro.AvroSchemaTest.record;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.schemas.format.InvalidDataException;
import io.millrace.schemas.format.InvalidSchemaException;
import io.millrace.schemas.format.Mutations;
import io.millrace.schemas.format.Payloads;
import io.millrace.testing.AlsoNightly;
import io.millrace.testing.Seeds;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HexFormat;
import java.util.Map;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericDatumWriter;
import org.apache.avro.io.BinaryEncoder;
import org.apache.avro.io.DecoderFactory;
import org.apache.avro.io.EncoderFactory;
import org.apache.avro.util.RandomData;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class AvroRecordsTest {
    static final String ORDER = json("""
            {'type':'record','name':'Order','namespace':'shop','doc':'An order.','aliases':['Sale'],'owner':'sales','fields':[
              {'name':'id','type':'long','order':'descending','doc':'Unique.'},
              {'name':'note','type':['null','string','int'],'default':null,'aliases':['text']},
              {'name':'state','type':{'type':'enum','name':'State','symbols':['NEW','PAID'],'default':'NEW'},'default':'NEW'},
              {'name':'at','type':{'type':'long','logicalType':'timestamp-micros'},'default':0},
              {'name':'sum','type':{'type':'bytes','logicalType':'decimal','precision':9,'scale':2},'default':'A'},
              {'name':'hash','type':{'type':'fixed','name':'Hash','namespace':'','size':2},'default':'ab'},
              {'name':'flags','type':{'type':'map','values':'boolean'},'default':{'gift':true}},
              {'name':'items','type':{'type':'array','items':{'type':'record','name':'Item','fields':[
                {'name':'weight','type':'float','default':1.50},{'name':'volume','type':'double','default':1e3}]}}},
              {'name':'previous','type':['null','boolean','Order'],'default':null}]}
            """);
    private static final String RECORD = json("""
            {'id':7,'note':'Müller','state':'PAID','at':'2024-05-01T10:00:00Z','sum':12.5,'hash':'AAE=','flags':{'a':false},
             'items':[{'weight':2},{'volume':0.5}],'previous':{'id':6,'items':[]}}
            """);

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            'long' | feffffffffffffffff01 | 9223372036854775807
            'int' | ffffffff0f | -2147483648
            'float' | cdcccc3d | 0.1
            'float' | 0000c07f | 'NaN'
            'bytes' | 04fffe | 'BP/+'
            ['bytes'] | 0004fffe | '//4='
            ['null','string'] | 0204c3bc | 'ü'
            ['long','double'] | 020000000000000040 | 2.0
            ['double','long'] | 0202 | 1
            ['bytes','string'] | 020861626364 | {'string':'abcd'}
            {'type':'array','items':'null'} | 0400 | [null,null]
            {'type':'int','logicalType':'date'} | 01 | '1969-12-31'
            {'type':'int','logicalType':'time-millis'} | 00 | '00:00:00'
            {'type':'long','logicalType':'time-micros'} | 01 | -1
            {'type':'long','logicalType':'timestamp-millis'} | 01 | '1969-12-31T23:59:59.999Z'
            {'type':'long','logicalType':'timestamp-millis'} | feffffffffffffffff01 | '+292278994-08-17T07:12:55.807Z'
            {'type':'long','logicalType':'local-timestamp-nanos'} | 02 | '1970-01-01T00:00:00.000000001'
            {'type':'string','logicalType':'date'} | 0261 | 'a'
            {'type':'bytes','logicalType':'decimal','precision':9,'scale':9} | 0a | 0.000000010
            {'type':'fixed','name':'F','size':3,'logicalType':'decimal','precision':4,'scale':2} | ffff9c | -1.00
            {'type':'fixed','name':'F','size':1,'logicalType':'decimal','precision':'2','scale':'2'} | 0a | 0.10
            ['null',{'type':'bytes','logicalType':'big-decimal'}] | 0208049c4004 | -255.36
            {'type':'bytes','logicalType':'big-decimal'} | 020105 | 1E+3
            {'type':'bytes','logicalType':'big-decimal'} | feffffff0f | '/v///w8='
            {'type':'fixed','name':'U','size':16,'logicalType':'uuid'} | 000102030405060708090a0b0c0d0e0f | '00010203-0405-0607-0809-0a0b0c0d0e0f'
            'double' | 0000000000000080 | -0.0
            """)
    void aValueHasOneFormInBothDirections(String type, String hex, String value) throws Exception {
        assertThat(decode(type, hex)).isEqualTo(json(value));
        assertThat(HexFormat.of().formatHex(parse(type).encode(json(value), null)))
                .isEqualTo(hex);
    }

    @Test
    void missingFieldsGetTheirDefaults() throws Exception {
        AvroSchema schema = parse(ORDER);
        assertThat(Payloads.decode(schema, schema.encode(json("{'id':1,'items':[{}]}"), null)))
                .isEqualTo(
                        json("{'id':1,'note':null,'state':'NEW','at':'1970-01-01T00:00:00Z','sum':0.65,'hash':'YWI=',"
                                + "'flags':{'gift':true},'items':[{'weight':1.5,'volume':1000.0}],'previous':null}"));
    }

    @Test
    void aValueCanNameItsBranch() throws Exception {
        AvroSchema schema = parse("[" + record("x.Opened", "") + "," + record("x.Closed", "") + "]");
        assertThat(schema.encode(json("{'x.Closed':{}}"), null)).containsExactly(2);
    }

    @Test
    void aRecordThatNeedsNoDefaultsIsPreferred() throws Exception {
        String id = "{'name':'id','type':'int'}";
        AvroSchema schema = parse("[" + record("Updated", id + ",{'name':'n','type':'int','default':0}") + ","
                + record("Deleted", id) + "]");
        assertThat(schema.encode(json("{'id':3}"), null)).containsExactly(2, 6);
    }

    @Test
    void aDefaultGetsTheFirstBranchThatFits() throws Exception {
        AvroSchema schema = parse(record("R", "{'name':'f','type':['bytes','string'],'default':'a'}"));
        assertThat(schema.encode("{}", null)).containsExactly(0, 2, 'a');
    }

    @Test
    void aDirectBufferKeepsItsPosition() throws Exception {
        ByteBuffer payload =
                ByteBuffer.allocateDirect(3).put(new byte[] {9, 2, 'a'}).position(1);
        assertThat(Payloads.decode(parse("'string'"), payload)).isEqualTo("\"a\"");
        assertThat(payload.position()).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            'int' | 0000 | ends after 1 of 2 bytes
            'int' | ffffffff1f | 'f': the number exceeds 32 bits
            'boolean' | 02 | 'f': 2 is not a valid boolean
            'string' | 02ff | 'f': the text is not valid UTF-8
            'string' | 01 | 'f': the length is negative
            'bytes' | feffffff0f | 'f': the record ends
            {'type':'fixed','name':'F','size':2000000000} | 00 | 'f': the record ends
            {'type':'array','items':['null']} | 040002 | 'f[1]': 1 is not a valid union index
            {'type':'array','items':'null'} | feffffff0f00 | 'f': the record has too many values
            {'type':'bytes','logicalType':'decimal','precision':999999999,'scale':999999999} | 0201 | scale exceeds
            'R' | 00 | nesting exceeds 100
            """)
    void aDamagedPayloadIsRefused(String type, String hex, String reason) {
        assertThat(Mutations.assertTypedAndBounded(
                        type, () -> decode(record("R", "{'name':'f','type':" + type + "}"), hex)))
                .contains(reason);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {} | 'id': it is missing
            {'idd':1} | 'idd': the record Order has no such field
            {'id':1.5} | 'id': expected long, but found 1.5
            {'id':9223372036854775808} | 'id': expected long
            {'id':1,'id':2} | Duplicate
            {'id':1e999999999} | exponent
            {'id':1,'note':true} | 'note': expected [null, string, int]
            {'id':1,'note':'\\ud800'} | 'note': the text has half
            {'id':1,'state':'OLD'} | 'state': expected State
            {'id':1,'at':'2024-05-01T10:00:00'} | 'at': expected a timestamp-micros such as
            {'id':1,'sum':1.234} | 'sum': 1.234 does not fit
            {'id':1,'hash':'AA=='} | 'hash': expected 2 bytes
            {'id':1,'items':[],'previous':{'id':1,'items':[{'weight':1e99}]}} | 'previous.items[0].weight'
            """)
    void aValueThatDoesNotMatchIsRefused(String value, String reason) {
        assertThatThrownBy(() -> parse(ORDER).encode(json(value), null))
                .isInstanceOf(InvalidDataException.class)
                .hasMessageContaining(reason);
    }

    @Test
    void exponentialWorkIsStopped() throws Exception {
        AvroSchema doubling = parse(AvroSchemaTest.doubling("null", 31));
        assertThatThrownBy(() -> Payloads.decode(doubling, new byte[0])).hasMessageContaining("too many values");
        assertThatThrownBy(() -> doubling.encode("{}", null)).hasMessageContaining("too many steps");
        AvroSchema ambiguous =
                parse(record("A", "{'name':'f','type':['A'," + record("B", "{'name':'f','type':['A','B']}") + "]}"));
        assertThatThrownBy(() -> ambiguous.encode(json("{'f':").repeat(60) + 1 + "}".repeat(60), null))
                .hasMessageContaining("too many steps");
    }

    @Seeds(4)
    void recordsOfTheLibrarySurviveARoundTrip(long seed) throws Exception {
        // The library's random bytes exceed the precision of a decimal.
        Schema library =
                new Schema.Parser().parse(ORDER.replace("decimal", "none").replace("timestamp-micros", "none"));
        AvroSchema schema = parse(ORDER.replace("decimal", "none"));
        for (Object datum : new RandomData(library, 50, seed)) {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            BinaryEncoder out = new EncoderFactory().configureBlockSize(64).blockingBinaryEncoder(bytes, null);
            new GenericDatumWriter<Object>(library).write(datum, out);
            out.flush();
            byte[] ours = schema.encode(Payloads.decode(schema, bytes.toByteArray()), null);
            assertThat(read(library, ours)).isEqualTo(read(library, bytes.toByteArray()));
        }
    }

    @Seeds(4)
    @AlsoNightly
    void mutationsGiveOnlyTypedErrors(long seed) throws Exception {
        Mutations mutations = new Mutations(seed);
        mutations.checkSchemas(AvroSchema::parse, ORDER, Map.of(), RECORD);
        mutations.checkRecords(parse(ORDER), RECORD);
    }

    private static Object read(Schema schema, byte[] bytes) throws IOException {
        return new GenericDatumReader<Object>(schema)
                .read(null, DecoderFactory.get().binaryDecoder(bytes, null));
    }

    private static String decode(String type, String hex) throws InvalidSchemaException, InvalidDataException {
        return Payloads.decode(parse(type), HexFormat.of().parseHex(hex));
    }
}
