package io.millrace.it.faults.fault;

import io.millrace.it.cluster.FaultyMachine;

/** Blocks a broker's writes, but not for so long that it halts. */
public record StalledDisk() implements Fault {
    @Override
    public Repair inject(Target target) {
        FaultyMachine machine = target.cluster().machine(target.broker());
        machine.hangDisk();
        return () -> {
            machine.repairDisk();
            target.noteEffect(machine.hungCalls() > 0);
        };
    }
}
