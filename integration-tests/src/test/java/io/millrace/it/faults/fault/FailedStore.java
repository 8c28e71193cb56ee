package io.millrace.it.faults.fault;

import io.millrace.it.cluster.FaultyMount.Failure;

/** Makes the reads and writes of the object store fail, while listings work. The status must report the error. */
public record FailedStore() implements Fault {
    @Override
    public Repair inject(Target target) {
        Repair repair = StoreSteps.fail(target, Failure.IO_ERROR, "", 1);
        StoreSteps.awaitBackupError(target, "Input/output error");
        return repair;
    }
}
