package io.millrace.it.faults.fault;

import java.time.Duration;
import java.util.List;

/** Adds between 10 and 160 ms to each round trip between a broker and the other brokers. */
public record Delay() implements Fault {
    @Override
    public Repair inject(Target target) {
        int millis = 10 << target.random().nextInt(5);
        target.note(millis + " ms");
        List<Integer> others = target.cluster().ids().stream()
                .filter(id -> id != target.broker())
                .toList();
        return target.cluster().network().delay(target.broker(), others, Duration.ofMillis(millis))::run;
    }
}
