package io.millrace.record;

import java.lang.invoke.MethodHandles;
import java.lang.invoke.VarHandle;
import java.nio.ByteOrder;

/**
 * Hashes keys: murmur2 with the seed of Kafka's clients, and the coordinate that key ranges consist of. Pure functions.
 */
public final class KeyHash {
    /** Coordinates are in {@code [0, COORDINATES)}. */
    public static final long COORDINATES = 1L << 31;

    private static final int SEED = 0x9747b28c;
    private static final int MULTIPLIER = 0x5bd1e995;
    private static final int SHIFT = 24;

    private static final VarHandle INT = MethodHandles.byteArrayViewVarHandle(int[].class, ByteOrder.LITTLE_ENDIAN);

    private KeyHash() {}

    public static int murmur2(byte[] key) {
        return murmur2(key, 0, key.length);
    }

    /** MurmurHash2 (Austin Appleby, public domain), 32 bits. */
    public static int murmur2(byte[] bytes, int position, int length) {
        int hash = SEED ^ length;
        int p = position;
        int tail = position + (length & ~3);
        for (; p < tail; p += 4) {
            int k = (int) INT.get(bytes, p) * MULTIPLIER;
            k = (k ^ (k >>> SHIFT)) * MULTIPLIER;
            hash = (hash * MULTIPLIER) ^ k;
        }
        int rest = length & 3;
        if (rest > 0) {
            for (int i = rest - 1; i >= 0; i--) {
                hash ^= (bytes[p + i] & 0xFF) << (8 * i);
            }
            hash *= MULTIPLIER;
        }
        hash = (hash ^ (hash >>> 13)) * MULTIPLIER;
        return hash ^ (hash >>> 15);
    }

    /** Returns the hash without its sign bit: in {@code [0, 2^31)}. */
    public static int positive(int hash) {
        return hash & Integer.MAX_VALUE;
    }

    /** Returns the partition under placement MODULO, as Kafka's producers compute it. */
    public static int modulo(int hash, int partitions) {
        return positive(hash) % partitions;
    }

    /**
     * Returns whether a growth under placement MODULO only splits partitions: each added one takes its keys from one of
     * the earlier ones, and no key moves between those.
     */
    public static boolean moduloSplits(int partitions, int grownTo) {
        return grownTo % partitions == 0;
    }

    /**
     * Returns the coordinate of a key by its hash: the 31 bits of the positive hash in reverse order. So the first bits
     * of a coordinate, which select the range, are the last bits of the hash, which modulo a power of two uses.
     */
    public static int coordinate(int hash) {
        return reversed(positive(hash));
    }

    /** Returns the 31 bits of a non-negative number in reverse order. The function is its own inverse. */
    static int reversed(int number) {
        return Integer.reverse(number) >>> 1;
    }
}
