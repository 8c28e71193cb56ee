package io.millrace.testkit;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.Schemas;
import io.millrace.testing.FullStage;
import java.io.IOException;
import java.io.InputStream;
import java.net.URI;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.extension.ExtendWith;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** ArchiveIT also runs this class with the released jar, in which the schema libraries are relocated. */
@FullStage
@ExtendWith(MillraceExtension.class)
class SchemaRegistryTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            AVRO     | {"type":"record","name":"Order","fields":[{"name":"item","type":"string"}]}
            JSON     | {"type":"object","properties":{"item":{"type":"string"}}}
            PROTOBUF | import "google/type/datetime.proto"; message Order { optional string item = 1; }
            """)
    void servesEachFormat(Schemas.Type type, String text, Sandbox millrace) throws IOException {
        Schemas schemas = millrace.client().schemas();
        int id = schemas.register(millrace.name("orders") + "-value", new Schemas.Source(type, text, List.of()))
                .id();
        millrace.clock().advance(Duration.ofMinutes(1));

        URI url = URI.create(millrace.schemaRegistryUrl() + "/schemas/ids/" + id);
        try (InputStream body = url.toURL().openStream()) {
            assertThat(body).asString(UTF_8).contains("item");
        }
        var results = schemas.encode(
                id, null, List.of("{\"item\":\"tea\"}".getBytes(UTF_8), "{\"item\":{}}".getBytes(UTF_8)));
        assertThat(results.get(0).value()).asString(UTF_8).contains("tea");
        assertThat(results.get(1).error()).contains("item");
    }
}
