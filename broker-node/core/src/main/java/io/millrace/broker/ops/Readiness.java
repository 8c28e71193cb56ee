package io.millrace.broker.ops;

import java.util.List;
import java.util.function.Supplier;

/** Whether the broker can serve, and if not, why. Thread safe. */
public final class Readiness {
    private volatile Supplier<State> look;
    private volatile boolean isStopping;

    /**
     * The readiness at one moment.
     *
     * @param shardsReady shards with a ready leader here, of {@code shardsTotal}; while the broker starts, shards that
     * are open
     * @param bytesLeft to read before the next shard is open
     * @param reasons empty: ready
     * @param isServing whether the broker is ready, apart from moves and from shards that have lost their leader on all
     *     brokers
     * @param neededBrokers the brokers that are not completely drained, or none if that is unknown
     */
    public record State(
            int shardsReady,
            int shardsTotal,
            long bytesLeft,
            List<String> reasons,
            boolean isServing,
            List<Integer> neededBrokers) {
        public State {
            reasons = List.copyOf(reasons);
            neededBrokers = List.copyOf(neededBrokers);
        }

        /** Creates the state of a broker that knows nothing about other brokers. */
        public State(int shardsReady, int shardsTotal, long bytesLeft, List<String> reasons) {
            this(shardsReady, shardsTotal, bytesLeft, reasons, reasons.isEmpty(), List.of());
        }

        public boolean isReady() {
            return reasons.isEmpty();
        }
    }

    public Readiness(Supplier<State> look) {
        this.look = look;
    }

    /** Replaces the source of the state from now on. */
    public void by(Supplier<State> newLook) {
        look = newLook;
    }

    public void stopping() {
        isStopping = true;
    }

    public State state() {
        State state = look.get();
        if (!isStopping) {
            return state;
        }
        return new State(state.shardsReady(), state.shardsTotal(), 0, List.of("the broker is stopping"));
    }
}
