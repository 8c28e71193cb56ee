package io.millrace.schemas.format;

/** The schema formats, with their names in the REST API and in the topic {@code _schemas}. */
public enum SchemaType {
    AVRO,
    PROTOBUF,
    JSON
}
