package io.millrace.schemas.state;

import com.google.protobuf.ByteString;
import org.jspecify.annotations.Nullable;

/** A record of the topic {@code _schemas}. Key and value are JSON objects, and a tombstone has no value. */
public record RegistryRecord(ByteString key, @Nullable ByteString value) {}
