package io.millrace.schemas.state;

/** A version of a subject that a schema imports under a name. */
public record SchemaReference(String name, String subject, int version) {}
