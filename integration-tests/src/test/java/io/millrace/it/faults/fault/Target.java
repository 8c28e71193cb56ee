package io.millrace.it.faults.fault;

import io.millrace.it.cluster.ForkedCluster;
import io.millrace.it.faults.testbed.Effects;
import io.millrace.it.faults.testbed.LoggedErrors;
import io.millrace.it.faults.testbed.Round;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.BooleanSupplier;
import java.util.stream.Stream;

/**
 * Where a fault strikes.
 *
 * @param broker the leader or a follower of a random shard
 * @param unreliableDisk the only broker of the run whose files are damaged or lost, so that a majority always has what it
 *     lacks
 */
public record Target(
        Round round, int broker, int unreliableDisk, SplittableRandom random, Effects.Injection injection) {
    /** The brokers that a fault affects. */
    public enum Scope {
        ONE,
        ALL
    }

    ForkedCluster cluster() {
        return round.testbed().cluster();
    }

    List<Integer> brokers(Scope scope) {
        return scope == Scope.ALL ? cluster().ids() : List.of(broker);
    }

    void expectErrors(String... texts) {
        round.testbed().errors().expect(texts);
    }

    /** Returns a condition that holds once a broker has logged one of these texts from now on. */
    BooleanSupplier watchLogs(String... texts) {
        long before = countLines(texts);
        return () -> countLines(texts) > before;
    }

    private long countLines(String... texts) {
        return cluster().ids().stream()
                .map(cluster()::log)
                .flatMap(log -> Stream.of(texts).flatMap(text -> LoggedErrors.linesWith(log, text).stream()))
                .count();
    }

    void noteEffect(boolean hadEffect) {
        injection.hasEffectIf(() -> hadEffect);
    }

    void note(String detail) {
        round.testbed().journal().note("  " + detail);
    }
}
