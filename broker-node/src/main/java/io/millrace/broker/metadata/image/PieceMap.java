package io.millrace.broker.metadata.image;

import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * An immutable map that consists of many small maps. A changed copy shares all small maps but one with the original. So
 * neither a change nor a comparison depends on the size of the map.
 */
final class PieceMap<K, V> {
    private static final int PIECES = 1 << 10;

    private final List<Map<K, V>> pieces;
    private final int size;

    private PieceMap(List<Map<K, V>> pieces, int size) {
        this.pieces = pieces;
        this.size = size;
    }

    static <K, V> PieceMap<K, V> empty() {
        return new PieceMap<>(Collections.nCopies(PIECES, Map.of()), 0);
    }

    private static int piece(Object key) {
        int hash = key.hashCode();
        return (hash ^ (hash >>> 16)) & (PIECES - 1);
    }

    @Nullable
    V get(K key) {
        return pieces.get(piece(key)).get(key);
    }

    int size() {
        return size;
    }

    Stream<V> values() {
        return pieces.stream().filter(piece -> !piece.isEmpty()).flatMap(piece -> piece.values().stream());
    }

    PieceMap<K, V> with(K key, V value) {
        Map<K, V> next = new HashMap<>(pieces.get(piece(key)));
        return with(key, next, next.put(key, value) == null ? 1 : 0);
    }

    PieceMap<K, V> without(K key) {
        Map<K, V> next = new HashMap<>(pieces.get(piece(key)));
        return next.remove(key) == null ? this : with(key, next, -1);
    }

    private PieceMap<K, V> with(K key, Map<K, V> piece, int more) {
        List<Map<K, V>> next = new ArrayList<>(pieces);
        next.set(piece(key), Map.copyOf(piece));
        return new PieceMap<>(next, size + more);
    }

    /** Returns the keys that only one of the maps has, or whose values differ. */
    Set<K> differingFrom(PieceMap<K, V> other) {
        Set<K> differing = new HashSet<>();
        for (int i = 0; i < PIECES; i++) {
            Map<K, V> mine = pieces.get(i);
            Map<K, V> others = other.pieces.get(i);
            if (mine != others) {
                int common = 0;
                for (Map.Entry<K, V> entry : mine.entrySet()) {
                    V value = others.get(entry.getKey());
                    common += value == null ? 0 : 1;
                    if (!Objects.equals(entry.getValue(), value)) {
                        differing.add(entry.getKey());
                    }
                }
                if (common < others.size()) {
                    others.keySet().stream()
                            .filter(key -> !mine.containsKey(key))
                            .forEach(differing::add);
                }
            }
        }
        return differing;
    }

    @Override
    public boolean equals(@Nullable Object other) {
        return other instanceof PieceMap<?, ?> map && pieces.equals(map.pieces);
    }

    @Override
    public int hashCode() {
        return pieces.hashCode();
    }

    @Override
    public String toString() {
        return pieces.stream().filter(piece -> !piece.isEmpty()).toList().toString();
    }
}
