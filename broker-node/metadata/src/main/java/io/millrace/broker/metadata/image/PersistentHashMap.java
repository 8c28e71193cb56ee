package io.millrace.broker.metadata.image;

import java.util.Arrays;
import java.util.HashSet;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An immutable map that consists of many small arrays of entries, the pieces. They are the leaves of a tree of fixed depth, by the
 * hash of their keys. A changed copy shares everything but one path with the original. So a change copies little, and a
 * comparison skips what is shared.
 */
final class PersistentHashMap<K, V> {
    private static final int BITS = 4;
    private static final int CHILDREN = 1 << BITS;
    private static final int DEPTH = 3;

    private static final PersistentHashMap<?, ?> EMPTY = new PersistentHashMap<>(emptyNode(DEPTH), 0);

    /** A node is an array of nodes. At depth 0 it is a piece. */
    private final Object root;

    private final int size;

    private record Entry(int hash, Object key, Object value) {}

    private PersistentHashMap(Object root, int size) {
        this.root = root;
        this.size = size;
    }

    @SuppressWarnings("unchecked") // it has no keys or values
    static <K, V> PersistentHashMap<K, V> empty() {
        return (PersistentHashMap<K, V>) EMPTY;
    }

    private static Object emptyNode(int depth) {
        if (depth == 0) {
            return new Entry[0];
        }
        Object[] children = new Object[CHILDREN];
        Arrays.fill(children, emptyNode(depth - 1));
        return children;
    }

    /** Returns the number of the child that leads to a key with this hash. */
    private static int child(int hash, int depth) {
        return ((hash ^ (hash >>> 16)) >>> (BITS * (depth - 1))) & (CHILDREN - 1);
    }

    private Entry[] piece(int hash) {
        Object node = root;
        for (int depth = DEPTH; depth > 0; depth--) {
            node = ((Object[]) node)[child(hash, depth)];
        }
        return (Entry[]) node;
    }

    /** Returns the length of the piece if it lacks the key. */
    private static int indexOf(Entry[] piece, int hash, Object key) {
        int index = 0;
        while (index < piece.length && !(piece[index].hash == hash && key.equals(piece[index].key))) {
            index++;
        }
        return index;
    }

    @SuppressWarnings("unchecked") // only this class creates entries
    @Nullable
    V get(K key) {
        int hash = key.hashCode();
        Entry[] piece = piece(hash);
        int index = indexOf(piece, hash, key);
        return index == piece.length ? null : (V) piece[index].value;
    }

    int size() {
        return size;
    }

    Stream<V> values() {
        Stream.Builder<V> values = Stream.builder();
        addValues(root, DEPTH, values);
        return values.build();
    }

    @SuppressWarnings("unchecked") // only this class creates entries
    private void addValues(Object node, int depth, Stream.Builder<V> values) {
        for (Object child : (Object[]) node) {
            if (depth > 0) {
                addValues(child, depth - 1, values);
            } else {
                values.add((V) ((Entry) child).value);
            }
        }
    }

    PersistentHashMap<K, V> with(K key, V value) {
        int hash = key.hashCode();
        Entry[] piece = piece(hash);
        int index = indexOf(piece, hash, key);
        Entry[] next = new Entry[Math.max(piece.length, index + 1)];
        System.arraycopy(piece, 0, next, 0, piece.length);
        next[index] = new Entry(hash, key, value);
        return new PersistentHashMap<>(replaced(root, DEPTH, hash, next), size + next.length - piece.length);
    }

    PersistentHashMap<K, V> without(K key) {
        int hash = key.hashCode();
        Entry[] piece = piece(hash);
        int index = indexOf(piece, hash, key);
        if (index == piece.length) {
            return this;
        }
        Entry[] next = Arrays.copyOf(piece, piece.length - 1);
        if (index < next.length) {
            next[index] = piece[next.length]; // the other entries keep their places, which makes comparisons fast
        }
        return new PersistentHashMap<>(replaced(root, DEPTH, hash, next), size - 1);
    }

    private static Object replaced(Object node, int depth, int hash, Entry[] piece) {
        if (depth == 0) {
            return piece;
        }
        Object[] children = new Object[CHILDREN];
        System.arraycopy(node, 0, children, 0, CHILDREN);
        int child = child(hash, depth);
        children[child] = replaced(children[child], depth - 1, hash, piece);
        return children;
    }

    /** Returns the keys that only one of the maps has, or whose values differ. */
    Set<K> differingFrom(PersistentHashMap<K, V> other) {
        Set<K> differing = new HashSet<>();
        addDiffering(root, other.root, DEPTH, differing);
        return differing;
    }

    @SuppressWarnings("ReferenceEquality") // shared nodes need no comparison
    private void addDiffering(Object mine, Object others, int depth, Set<K> differing) {
        if (mine == others) {
            return;
        }
        if (depth == 0) {
            addUnmatched((Entry[]) mine, (Entry[]) others, true, differing);
            addUnmatched((Entry[]) others, (Entry[]) mine, false, differing);
            return;
        }
        for (int i = 0; i < CHILDREN; i++) {
            addDiffering(((Object[]) mine)[i], ((Object[]) others)[i], depth - 1, differing);
        }
    }

    /** Adds the keys of a piece that the other one lacks, and on request those with another value there. */
    @SuppressWarnings({"unchecked", "ReferenceEquality"}) // an unchanged entry is the same object
    private void addUnmatched(Entry[] piece, Entry[] other, boolean comparesValues, Set<K> differing) {
        for (int i = 0; i < piece.length; i++) {
            Entry entry = piece[i];
            if (i < other.length && other[i] == entry) {
                continue;
            }
            int match = indexOf(other, entry.hash, entry.key);
            if (match == other.length || (comparesValues && !Objects.equals(entry.value, other[match].value))) {
                differing.add((K) entry.key);
            }
        }
    }

    @Override
    @SuppressWarnings("unchecked") // keys and values are compared as objects
    public boolean equals(@Nullable Object other) {
        return other instanceof PersistentHashMap<?, ?> map
                && size == map.size
                && differingFrom((PersistentHashMap<K, V>) map).isEmpty();
    }

    @Override
    public int hashCode() {
        return values().mapToInt(Object::hashCode).sum();
    }

    @Override
    public String toString() {
        return values().toList().toString();
    }
}
