package io.millrace.it.faults.testbed;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BooleanSupplier;

/** Counts how often each fault was injected, and how often it had an effect. Used by the test's thread. */
public final class Effects {
    private final Multiset<String> injected = HashMultiset.create();
    private final Multiset<String> effective = HashMultiset.create();
    private final List<Injection> ofThisRound = new ArrayList<>();

    /** One use of a fault. It counts as effective unless the fault names a condition, because most wait for their effect. */
    public static final class Injection {
        private final String fault;
        private BooleanSupplier hadEffect = () -> true;

        private Injection(String fault) {
            this.fault = fault;
        }

        /** Sets the condition, which is evaluated at the end of the round. */
        public void hasEffectIf(BooleanSupplier condition) {
            hadEffect = condition;
        }
    }

    public Injection add(String fault) {
        Injection injection = new Injection(fault);
        ofThisRound.add(injection);
        return injection;
    }

    public void endRound() {
        for (Injection injection : ofThisRound) {
            injected.add(injection.fault);
            effective.add(injection.fault, injection.hadEffect.getAsBoolean() ? 1 : 0);
        }
        ofThisRound.clear();
    }

    /** Returns a line for the journal about the rounds that have ended. */
    public String describe(String fault) {
        if (!injected.contains(fault)) {
            return "NOT DRAWN " + fault;
        }
        return (effective.contains(fault) ? "EFFECTIVE " : "NO EFFECT ") + fault + ": " + effective.count(fault)
                + " of " + injected.count(fault) + " times";
    }
}
