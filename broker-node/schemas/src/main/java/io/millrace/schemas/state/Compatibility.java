package io.millrace.schemas.state;

/** The earlier versions whose data a new schema must read (backward), and those that must read its data (forward). */
public enum Compatibility {
    NONE,
    BACKWARD,
    BACKWARD_TRANSITIVE,
    FORWARD,
    FORWARD_TRANSITIVE,
    FULL,
    FULL_TRANSITIVE;

    public static Compatibility parse(String name) {
        return RegistryError.INVALID_COMPATIBILITY.parse(values(), "compatibility level", name);
    }

    boolean isBackward() {
        return this != NONE && this != FORWARD && this != FORWARD_TRANSITIVE;
    }

    boolean isForward() {
        return this != NONE && this != BACKWARD && this != BACKWARD_TRANSITIVE;
    }

    boolean isTransitive() {
        return this == BACKWARD_TRANSITIVE || this == FORWARD_TRANSITIVE || this == FULL_TRANSITIVE;
    }
}
