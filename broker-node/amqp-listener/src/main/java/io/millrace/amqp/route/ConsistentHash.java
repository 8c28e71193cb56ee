package io.millrace.amqp.route;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import io.millrace.amqp.route.Binding.Destination;
import io.millrace.fields.FieldText;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Chooses one binding for each message, by weighted rendezvous hashing. The choice depends only on the message's key and
 * the set of bindings, so all brokers agree, and a change of one binding moves only that binding's keys. Brokers of
 * different releases must agree too: the hash functions never change. Immutable.
 */
final class ConsistentHash {
    static final String HEADER = "hash-header";
    static final String PROPERTY = "hash-property";

    private static final List<String> PROPERTIES = List.of("message_id", "correlation_id", "timestamp");

    private final @Nullable String header;
    private final @Nullable String property;
    private final List<Candidate> candidates;

    private record Candidate(Destination to, long hash, int weight) {}

    /** @param arguments of the exchange */
    ConsistentHash(Map<String, @Nullable Object> arguments, List<Binding> bindings) {
        this.header = (String) arguments.get(HEADER);
        this.property = (String) arguments.get(PROPERTY);
        this.candidates = bindings.stream()
                .map(one -> new Candidate(
                        one.to(),
                        hash((one.to().isQueue() ? "q" : "x") + one.to().name()),
                        weight(one.key())))
                .toList();
    }

    /** Returns why the arguments of an exchange are invalid; null: they are valid. */
    static @Nullable String problem(Map<String, @Nullable Object> arguments) {
        Object header = arguments.get(HEADER);
        Object property = arguments.get(PROPERTY);
        if (header != null && property != null) {
            return "set either '" + HEADER + "' or '" + PROPERTY + "', not both";
        }
        if (header != null && !(header instanceof String)) {
            return "invalid arg '" + HEADER + "': must be a string";
        }
        return property == null || PROPERTIES.contains(property)
                ? null
                : "invalid arg '" + PROPERTY + "': must be one of " + String.join(", ", PROPERTIES);
    }

    /** Returns why the key of a binding is invalid; null: it is valid. */
    static @Nullable String keyProblem(String key) {
        return weight(key) > 0
                ? null
                : "the binding key of a consistent hash exchange is a weight from 1 to 999999999, not '" + key + "'";
    }

    private static int weight(String key) {
        return key.matches("[0-9]{1,9}") ? Integer.parseInt(key) : 0;
    }

    List<Destination> route(Search search) {
        String key = key(search);
        search.spend(candidates.size() + key.length() / Long.BYTES);
        long hash = hash(key);
        Destination best = null;
        double bestScore = 0;
        for (Candidate one : candidates) {
            double score = one.weight() / -StrictMath.log(fraction(hash ^ one.hash()));
            if (score > bestScore) {
                best = one.to();
                bestScore = score;
            }
        }
        return best == null ? List.of() : List.of(best);
    }

    /** All messages without the header or property have the same key. */
    private String key(Search search) {
        if (header == null && property == null) {
            return search.keys().get(0);
        }
        Object value = header != null
                ? search.headers().get(header)
                : search.properties().get(property);
        return value == null ? "" : FieldText.of(value);
    }

    private static long hash(String text) {
        return Hashing.farmHashFingerprint64().hashString(text, UTF_8).asLong();
    }

    /** Maps a number to an evenly distributed value between 0 and 1, exclusive. */
    private static double fraction(long seed) {
        return ((Hashing.farmHashFingerprint64().hashLong(seed).asLong() >>> 12) + 0.5) * 0x1p-52;
    }
}
