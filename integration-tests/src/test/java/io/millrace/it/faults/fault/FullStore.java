package io.millrace.it.faults.fault;

import io.millrace.it.cluster.FaultyMount.Failure;

/** Leaves no space in the object store, while reads and deletions work. The status must report that it is full. */
public record FullStore() implements Fault {
    @Override
    public Repair inject(Target target) {
        Repair repair = StoreSteps.fail(target, Failure.NO_SPACE, "", 1);
        StoreSteps.awaitBackupError(target, "the object store is full");
        return repair;
    }
}
