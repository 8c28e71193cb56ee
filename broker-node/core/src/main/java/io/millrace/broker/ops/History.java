package io.millrace.broker.ops;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.broker.access.Caller;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.name.QualifiedName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * The last hour of a broker's metrics, for users without a monitoring system. Its memory is bounded: 8 MB at most,
 * and the newest sample. Thread safe.
 */
public final class History {
    public static final Duration STEP = Duration.ofSeconds(15);

    static final int SAMPLES = 240;

    /** Maximum number of series with a history. Of further ones, only the newest value is kept. */
    static final int MAX_SERIES = 4_000;
    /** The same for one metric, so that many topics leave room for groups, queues and the broker. */
    static final int MAX_OF_A_METRIC = 1_000;

    @GuardedBy("this")
    private Map<Name, Double> newestOnly = new HashMap<>();

    @GuardedBy("this")
    private final Map<Name, Ring> rings = new HashMap<>();

    @GuardedBy("this")
    private long taken;

    @GuardedBy("this")
    private long newestMillis;

    /**
     * The name of a series.
     *
     * @param figure with its unit, such as {@code group.lag.records}
     * @param of a topic, group or queue; with an empty name: the broker
     */
    public record Name(String figure, QualifiedName of) {
        public static Name ofBroker(String figure) {
            return new Name(figure, Namespace.DEFAULT.qualify(""));
        }

        private boolean isIn(Namespace namespace) {
            return of.name().isEmpty() || of.namespace().equals(namespace);
        }
    }

    /** @param values oldest first; NaN: not known */
    public record Series(Name name, double[] values) {}

    /** @param newestMillis when the last value of each series was taken; 0: there is none yet */
    public record Look(long newestMillis, List<Series> series) {
        public Look {
            series = List.copyOf(series);
        }
    }

    private static final class Ring {
        private final double[] values = new double[SAMPLES];
        private long lastSample;

        private Ring() {
            Arrays.fill(values, Double.NaN);
        }
    }

    /** Adds a sample of all series; a series that is missing in it has no value at that time. */
    public synchronized void take(long atMillis, Map<Name, Double> figures) {
        long sample = taken++;
        int place = (int) (sample % SAMPLES);
        newestMillis = atMillis;
        for (Ring ring : rings.values()) {
            ring.values[place] = Double.NaN;
        }
        newestOnly = new HashMap<>();
        Multiset<String> kept = HashMultiset.create();
        rings.keySet().forEach(name -> kept.add(name.figure()));
        for (Map.Entry<Name, Double> figure : figures.entrySet()) {
            Ring ring = rings.get(figure.getKey());
            String metric = figure.getKey().figure();
            if (ring == null && rings.size() < MAX_SERIES && kept.count(metric) < MAX_OF_A_METRIC) {
                kept.add(metric);
                ring = new Ring();
                rings.put(figure.getKey(), ring);
            }
            if (ring != null) {
                ring.values[place] = figure.getValue();
                ring.lastSample = sample;
            } else {
                newestOnly.put(figure.getKey(), figure.getValue());
            }
        }
        rings.values().removeIf(ring -> ring.lastSample <= sample - SAMPLES);
    }

    /**
     * Returns series of the broker and of the caller's namespace.
     *
     * @param samples number of samples, up to the newest; 0: all. 1 includes the series without a history.
     */
    public synchronized Look look(Caller caller, Predicate<Name> wanted, int samples) {
        int count = (int) Math.min(taken, samples <= 0 ? SAMPLES : Math.min(samples, SAMPLES));
        List<Series> found = new ArrayList<>();
        for (Map.Entry<Name, Ring> one : rings.entrySet()) {
            if (one.getKey().isIn(caller.namespace()) && wanted.test(one.getKey())) {
                double[] values = new double[count];
                for (int i = 0; i < count; i++) {
                    values[i] = one.getValue().values[(int) ((taken - count + i) % SAMPLES)];
                }
                found.add(new Series(one.getKey(), values));
            }
        }
        newestOnly.forEach((name, value) -> {
            if (count == 1 && name.isIn(caller.namespace()) && wanted.test(name)) {
                found.add(new Series(name, new double[] {value}));
            }
        });
        found.sort(Comparator.comparing((Series one) -> one.name().figure())
                .thenComparing(one -> one.name().of().name()));
        return new Look(newestMillis, found);
    }
}
