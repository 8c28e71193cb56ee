package io.millrace.it.faults.fault;

import io.millrace.it.cluster.FaultyMount.Failure;

/** Blocks the reads and writes of the object store, like a network file system whose server does not respond. */
public record StalledStore() implements Fault {
    @Override
    public Repair inject(Target target) {
        return StoreSteps.fail(target, Failure.STALL, "", 1);
    }
}
