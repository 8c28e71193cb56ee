package io.millrace.schemas.registry;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.schemas.format.Payloads;
import io.millrace.schemas.format.SchemaType;
import io.millrace.schemas.state.SchemaResolver.Input;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;

final class ParsedSchemasTest {
    private static final int MAX_BYTES = 1 << 20;

    /** Returns a schema that imports a file, which is large enough to fill a third of the cache. */
    private static Input event(int number, String type) {
        Map<String, String> references = new LinkedHashMap<>();
        references.put("inner.proto", "message Inner { optional " + type + " id = 1; }");
        references.put(
                "model.proto",
                "import 'inner.proto'; message Model { optional Inner inner = 1; } //" + "x".repeat(20_000));
        return new Input(
                SchemaType.PROTOBUF,
                "import 'model.proto'; message E" + number + " { optional Model m = 1; }",
                references);
    }

    @Test
    void sharedReferencesAreCountedOnce() {
        ParsedSchemas cache = new ParsedSchemas(MAX_BYTES);
        IntStream.range(0, 100).forEach(number -> cache.parse(event(number, "int32")));
        assertThat(cache.find(event(0, "int32"))).isNotNull();
        assertThat(cache.bytes()).isBetween(ParsedSchemas.weigh(event(0, "int32")), (long) MAX_BYTES);
    }

    @Test
    void aReferenceIsNotSharedIfItsOwnImportsDiffer() throws Exception {
        ParsedSchemas cache = new ParsedSchemas(MAX_BYTES);
        byte[] payload = HexFormat.of().parseHex("000a040a020801");
        assertThat(Payloads.decode(cache.parse(event(1, "int32")), payload)).contains("\"id\":1");
        assertThat(Payloads.decode(cache.parse(event(1, "bool")), payload)).contains("\"id\":true");
    }

    @Test
    void aSchemaBeyondTheLimitStaysOnlyUntilTheNextOne() {
        ParsedSchemas cache = new ParsedSchemas(MAX_BYTES);
        Input large = new Input(SchemaType.AVRO, "\"int\"" + " ".repeat(MAX_BYTES / 2), Map.of());
        Input small = new Input(SchemaType.AVRO, "\"int\"", Map.of());
        cache.parse(event(1, "int32"));
        assertThat(cache.parse(large)).isSameAs(cache.find(large));
        cache.parse(small);
        assertThat(cache.find(large)).isNull();
        assertThat(cache.bytes()).isEqualTo(ParsedSchemas.weigh(small));
    }
}
