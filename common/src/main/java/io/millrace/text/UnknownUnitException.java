package io.millrace.text;

/** Thrown if a number does not show in which unit it is a Unix time, or whether it is one. */
public final class UnknownUnitException extends IllegalArgumentException {
    private static final long serialVersionUID = 1L;

    UnknownUnitException(String message) {
        super(message);
    }
}
