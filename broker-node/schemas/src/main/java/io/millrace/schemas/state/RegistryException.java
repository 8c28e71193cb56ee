package io.millrace.schemas.state;

import com.google.common.base.Ascii;

/** The registry has refused a request. Clients match the first words of some messages, such as "Invalid schema". */
public final class RegistryException extends RuntimeException {
    private static final long serialVersionUID = 1;
    private static final int MAX_MESSAGE_LENGTH = 2_000;

    private final RegistryError error;

    RegistryException(RegistryError error, String message) {
        super(Ascii.truncate(message, MAX_MESSAGE_LENGTH, "..."), null, false, false);
        this.error = error;
    }

    public static RegistryException invalidSchema(String reason) {
        return RegistryError.INVALID_SCHEMA.with("Invalid schema: " + reason);
    }

    public RegistryError error() {
        return error;
    }

    @Override
    public String getMessage() {
        return String.valueOf(super.getMessage());
    }
}
