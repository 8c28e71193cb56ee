package io.millrace.broker.metadata.image;

import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An immutable map that consists of many small maps, the pieces. They are the leaves of a tree of fixed depth, by the
 * hash of their keys. A changed copy shares everything but one path with the original. So a change copies little, and a
 * comparison skips what is shared.
 */
final class PieceMap<K, V> {
    private static final int BITS = 4;
    private static final int CHILDREN = 1 << BITS;
    private static final int DEPTH = 3;

    private static final PieceMap<?, ?> EMPTY = new PieceMap<>(emptyNode(DEPTH), 0);

    /** A node is an array of nodes. At depth 0 it is a piece. */
    private final Object root;

    private final int size;

    private PieceMap(Object root, int size) {
        this.root = root;
        this.size = size;
    }

    @SuppressWarnings("unchecked") // it has no keys or values
    static <K, V> PieceMap<K, V> empty() {
        return (PieceMap<K, V>) EMPTY;
    }

    private static Object emptyNode(int depth) {
        if (depth == 0) {
            return Map.of();
        }
        Object[] children = new Object[CHILDREN];
        Arrays.fill(children, emptyNode(depth - 1));
        return children;
    }

    /** Returns the number of the child that leads to a key. */
    private static int child(Object key, int depth) {
        int hash = key.hashCode();
        return ((hash ^ (hash >>> 16)) >>> (BITS * (depth - 1))) & (CHILDREN - 1);
    }

    @SuppressWarnings("unchecked") // only this class creates nodes
    private Map<K, V> piece(Object leaf) {
        return (Map<K, V>) leaf;
    }

    private Map<K, V> pieceOf(K key) {
        Object node = root;
        for (int depth = DEPTH; depth > 0; depth--) {
            node = ((Object[]) node)[child(key, depth)];
        }
        return piece(node);
    }

    @Nullable
    V get(K key) {
        return pieceOf(key).get(key);
    }

    int size() {
        return size;
    }

    Stream<V> values() {
        Stream.Builder<V> values = Stream.builder();
        addValues(root, DEPTH, values);
        return values.build();
    }

    private void addValues(Object node, int depth, Stream.Builder<V> values) {
        if (depth > 0) {
            for (Object child : (Object[]) node) {
                addValues(child, depth - 1, values);
            }
        } else if (!piece(node).isEmpty()) {
            piece(node).values().forEach(values);
        }
    }

    PieceMap<K, V> with(K key, V value) {
        Map<K, V> next = new HashMap<>(pieceOf(key));
        int more = next.put(key, value) == null ? 1 : 0;
        return new PieceMap<>(replaced(root, DEPTH, key, Map.copyOf(next)), size + more);
    }

    PieceMap<K, V> without(K key) {
        Map<K, V> next = new HashMap<>(pieceOf(key));
        return next.remove(key) == null ? this : new PieceMap<>(replaced(root, DEPTH, key, Map.copyOf(next)), size - 1);
    }

    private static Object replaced(Object node, int depth, Object key, Object piece) {
        if (depth == 0) {
            return piece;
        }
        Object[] children = new Object[CHILDREN];
        System.arraycopy(node, 0, children, 0, CHILDREN);
        int child = child(key, depth);
        children[child] = replaced(children[child], depth - 1, key, piece);
        return children;
    }

    /** Returns the keys that only one of the maps has, or whose values differ. */
    Set<K> differingFrom(PieceMap<K, V> other) {
        Set<K> differing = new HashSet<>();
        addDiffering(root, other.root, DEPTH, differing);
        return differing;
    }

    private void addDiffering(Object mine, Object others, int depth, Set<K> differing) {
        if (mine == others) {
            return;
        }
        if (depth == 0) {
            addDiffering(piece(mine), piece(others), differing);
            return;
        }
        for (int i = 0; i < CHILDREN; i++) {
            addDiffering(((Object[]) mine)[i], ((Object[]) others)[i], depth - 1, differing);
        }
    }

    private void addDiffering(Map<K, V> mine, Map<K, V> others, Set<K> differing) {
        int common = 0;
        for (Map.Entry<K, V> entry : mine.entrySet()) {
            V value = others.get(entry.getKey());
            common += value == null ? 0 : 1;
            if (!Objects.equals(entry.getValue(), value)) {
                differing.add(entry.getKey());
            }
        }
        if (common < others.size()) {
            others.keySet().stream().filter(key -> !mine.containsKey(key)).forEach(differing::add);
        }
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof PieceMap<?, ?> map && Objects.deepEquals(root, map.root);
    }

    @Override
    public int hashCode() {
        return Arrays.deepHashCode((Object[]) root);
    }

    @Override
    public String toString() {
        return values().toList().toString();
    }
}
