package io.millrace.broker.access;

import java.security.MessageDigest;
import java.util.Arrays;

/** Bytes that must never be printed. The comparison takes the same time for all values of one length. Immutable. */
public final class Secret {
    private final byte[] bytes;

    public Secret(byte[] bytes) {
        this.bytes = bytes.clone();
    }

    /** Returns a copy of the bytes, for cryptography and for storage. */
    public byte[] reveal() {
        return bytes.clone();
    }

    public boolean matches(byte[] other) {
        return MessageDigest.isEqual(bytes, other);
    }

    @Override
    public boolean equals(Object other) {
        return other instanceof Secret secret && matches(secret.bytes);
    }

    @Override
    public int hashCode() {
        return Arrays.hashCode(bytes);
    }

    @Override
    public String toString() {
        return "***";
    }
}
