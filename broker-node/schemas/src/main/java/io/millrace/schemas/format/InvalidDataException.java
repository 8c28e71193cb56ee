package io.millrace.schemas.format;

/** A key or value does not match its schema, or exceeds a limit. The message names the field. */
public final class InvalidDataException extends Exception {
    private static final long serialVersionUID = 1;

    public InvalidDataException(String message) {
        super(message, null, false, false);
    }
}
