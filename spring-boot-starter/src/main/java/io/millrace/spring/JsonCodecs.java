package io.millrace.spring;

import io.millrace.client.Codec;

/** Creates JSON codecs that use the application's Jackson configuration. Thread safe. */
@FunctionalInterface
public interface JsonCodecs {
    <T> Codec<T> of(Class<T> type);
}
