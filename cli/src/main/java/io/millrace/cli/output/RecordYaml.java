package io.millrace.cli.output;

import com.fasterxml.jackson.core.JsonGenerator;
import com.fasterxml.jackson.dataformat.yaml.YAMLFactory;
import com.fasterxml.jackson.dataformat.yaml.YAMLGenerator;
import java.io.IOException;
import java.io.StringWriter;

/**
 * Converts Java records to YAML, with the same content as {@link RecordJson}. Texts are quoted, so that no parser takes
 * one for a number.
 */
public final class RecordYaml {
    private static final YAMLFactory YAML = YAMLFactory.builder()
            .disable(YAMLGenerator.Feature.WRITE_DOC_START_MARKER)
            .disable(YAMLGenerator.Feature.SPLIT_LINES)
            .enable(YAMLGenerator.Feature.INDENT_ARRAYS_WITH_INDICATOR)
            .build();

    private RecordYaml() {}

    /** Returns YAML, without a line end after it. */
    public static String of(Object value) {
        StringWriter text = new StringWriter();
        try (JsonGenerator yaml = YAML.createGenerator(text)) {
            RecordJson.write(yaml, value);
        } catch (IOException e) {
            throw new IllegalStateException("failed to write to an in-memory buffer", e);
        }
        return text.toString().stripTrailing();
    }
}
