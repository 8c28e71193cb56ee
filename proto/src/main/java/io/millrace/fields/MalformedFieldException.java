package io.millrace.fields;

/** A field cannot be decoded, or a value cannot be encoded. */
public final class MalformedFieldException extends IllegalArgumentException {
    private static final long serialVersionUID = 1;

    MalformedFieldException(String message) {
        super(message);
    }
}
