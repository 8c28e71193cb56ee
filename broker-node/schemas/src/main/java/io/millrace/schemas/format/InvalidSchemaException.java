package io.millrace.schemas.format;

import io.millrace.text.Quote;

/** A schema cannot be parsed, or exceeds a limit. The message names the field or the position. */
public final class InvalidSchemaException extends Exception {
    private static final long serialVersionUID = 1;

    public InvalidSchemaException(String message) {
        super(message, null, false, false);
    }

    public InvalidSchemaException inReference(String name) {
        return new InvalidSchemaException("The reference " + Quote.of(name) + " is invalid. " + getMessage());
    }
}
