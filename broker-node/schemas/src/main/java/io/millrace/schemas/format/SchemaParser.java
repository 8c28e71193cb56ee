package io.millrace.schemas.format;

import java.util.Map;

/** Parses the schemas of one format. It never opens a file or a URL. */
@FunctionalInterface
public interface SchemaParser {
    /**
     * @param references the text of each direct and indirect reference, by name. A schema comes after those that it
     *     references.
     */
    ParsedSchema parse(String text, Map<String, String> references) throws InvalidSchemaException;
}
