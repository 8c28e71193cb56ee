package io.millrace.schemas.format;

import java.util.Map;
import java.util.function.Predicate;

/** Lets the schemas that have the same references use one parsed copy of them. */
public interface SharedReferences {
    /** Shares nothing. */
    SharedReferences NONE = new SharedReferences() {
        @Override
        public <T> T parse(Map<String, String> texts, Class<T> type, Predicate<T> fits, Parser<T> parser)
                throws InvalidSchemaException {
            return parser.parse();
        }
    };

    /** Parses some references. The result must be immutable. */
    @FunctionalInterface
    interface Parser<T> {
        T parse() throws InvalidSchemaException;
    }

    /** Returns what was parsed from these texts for another schema if it fits, and otherwise calls the parser. */
    <T> T parse(Map<String, String> texts, Class<T> type, Predicate<T> fits, Parser<T> parser)
            throws InvalidSchemaException;
}
