package io.millrace.broker.clean;

import io.millrace.broker.fetch.KeyPattern;
import io.millrace.broker.name.Namespace;
import org.jspecify.annotations.Nullable;

/** Compares stored keys with a text, by the schemas of a namespace. One thread uses it. */
public interface DecodedKeys {
    /** Returns whether a key has the bytes of the text, or decodes to it. */
    boolean matches(byte @Nullable [] key);

    /** Returns why the last key could not be decoded although its schema is registered, or an empty string. */
    String problem();

    /** Is implemented by the schema registry. */
    interface Source {
        /** Blocks until it has every registered schema. Faults: those of a read of the registry. */
        DecodedKeys open(Namespace namespace, KeyPattern text);
    }
}
