package io.millrace.it.faults.operation;

import static java.util.Objects.requireNonNull;

import io.millrace.client.MillraceException;
import io.millrace.client.admin.Backups;
import io.millrace.error.ErrorCode;
import io.millrace.it.faults.testbed.Round;
import java.time.Duration;

/** Takes a restore point between the periodic ones, and sometimes deletes all earlier ones. */
public final class BackUp extends Operation {
    public BackUp(Round round, long seed) {
        super("backup", Duration.ofSeconds(10), round, seed);
    }

    /** Pruning is refused between the discovery of a corrupted pack and its repair. */
    @Override
    boolean isExpected(MillraceException error) {
        return testbed.storeMount().mayHaveDamage()
                && error.code() == ErrorCode.CORRUPT
                && String.valueOf(error.getMessage()).contains("has damaged packs");
    }

    @Override
    String perform() {
        Backups backups = testbed.client().admin().backups();
        boolean prunes = random.nextInt(3) == 0;
        Backups.Status status = prunes ? backups.prune() : backups.create();
        return (prunes ? "pruned before " : "created ")
                + requireNonNull(status.newest()).number();
    }
}
