package io.millrace.schemas.state;

import java.util.Arrays;

/** The reasons for which the registry refuses a request, with their codes in the REST API. */
public enum RegistryError {
    SUBJECT_NOT_FOUND(40401),
    VERSION_NOT_FOUND(40402),
    SCHEMA_NOT_FOUND(40403),
    SUBJECT_SOFT_DELETED(40404),
    SUBJECT_NOT_SOFT_DELETED(40405),
    VERSION_SOFT_DELETED(40406),
    VERSION_NOT_SOFT_DELETED(40407),
    NO_SUBJECT_CONFIG(40408),
    NO_SUBJECT_MODE(40409),
    INCOMPATIBLE(409),
    INVALID_SCHEMA(42201),
    INVALID_VERSION(42202),
    INVALID_COMPATIBILITY(42203),
    INVALID_MODE(42204),
    NOT_PERMITTED(42205),
    REFERENCED(42206),
    INVALID_SUBJECT(42208),
    SCHEMA_TOO_LARGE(42209);

    private final int code;

    RegistryError(int code) {
        this.code = code;
    }

    public int code() {
        return code;
    }

    public int httpStatus() {
        return code < 1_000 ? code : code / 100;
    }

    public RegistryException with(String message) {
        return new RegistryException(this, message);
    }

    /** Returns the constant with a name, or fails with this error. */
    <E extends Enum<E>> E parse(E[] constants, String kind, String name) {
        return Arrays.stream(constants)
                .filter(constant -> constant.name().equalsIgnoreCase(name))
                .findAny()
                .orElseThrow(() ->
                        with("Invalid " + kind + " '" + name + "'. Use one of " + Arrays.toString(constants) + "."));
    }
}
