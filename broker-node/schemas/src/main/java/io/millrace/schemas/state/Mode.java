package io.millrace.schemas.state;

/** The changes that a registry or a subject accepts. */
public enum Mode {
    READWRITE,
    READONLY,
    /** As the global mode, this also applies to subjects that have a mode of their own. */
    READONLY_OVERRIDE,
    /** Registrations specify their IDs, and are not checked for compatibility. */
    IMPORT;

    public static Mode parse(String name) {
        return RegistryError.INVALID_MODE.parse(values(), "mode", name);
    }
}
