package io.millrace.schemas.format;

/** The JSON forms of a payload. They differ in which union branches and Protobuf messages have their name as a key. */
public enum ValueForm {
    /** As {@link #READABLE}, but without any name. A search uses it, so that a field has the same path in each record. */
    BARE,
    /** A value is named if it could otherwise be taken for one of another type. */
    READABLE,
    /** Every value is named, and logical types are not applied. */
    EXACT
}
