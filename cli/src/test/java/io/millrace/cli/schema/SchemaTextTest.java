package io.millrace.cli.schema;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.client.Schemas;
import java.io.IOException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class SchemaTextTest {
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            KEY.AVSC | "string"                         | AVRO
            a.json   | {"type":"record","name":"A"}     | AVRO
            a.json   | {"type":"object"}                | JSON
            -        | {"$schema":"x","type":"string"}  | JSON
            a.proto  | message A {}                     | PROTOBUF
            -        | syntax = "proto3";               | PROTOBUF
            a.json   | {"type":"string"}                |
            a.json   | "string"                         |
            """)
    void detectsTheTypeUnlessItIsAmbiguous(String file, String text, Schemas.@Nullable Type expected)
            throws IOException {
        assertThat(SchemaTypes.detect(file, text)).isEqualTo(expected);
    }

    @Test
    void namesTheLineOfInvalidJson() {
        assertThatThrownBy(() -> SchemaTypes.detect("a.json", "{\"type\": \"object\",\n}"))
                .hasMessageContaining("invalid JSON in line 2");
    }

    @Test
    void indentsOnlyJson() {
        assertThat(SchemaShowCommand.indented("{\"default\":1.10}")).isEqualTo("{\n  \"default\" : 1.10\n}");
        assertThat(SchemaShowCommand.indented("message A {}")).isEqualTo("message A {}");
    }
}
