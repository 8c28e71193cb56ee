package io.millrace.schemas.format;

/** A schema cannot be parsed, or exceeds a limit. The message names the field or the position. */
public final class InvalidSchemaException extends Exception {
    private static final long serialVersionUID = 1;

    public InvalidSchemaException(String message) {
        super(message, null, false, false);
    }
}
