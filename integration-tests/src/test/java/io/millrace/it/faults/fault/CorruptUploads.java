package io.millrace.it.faults.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.MillraceException;
import io.millrace.client.admin.Backups;
import io.millrace.client.admin.Restore;
import io.millrace.it.cluster.FaultyMount.Failure;
import io.millrace.it.faults.testbed.Waits;
import java.util.Locale;

/**
 * Makes the object store flip bits in the uploads to one folder, and report success. The repair verifies backups until
 * one is intact, as an operator would. That fails if a damaged block has become the only copy.
 */
public record CorruptUploads(Folder folder) implements Fault {
    /** These take several backups, so that damaged blocks become due for offloading. */
    private static final int PACK_WRITES = 15;

    /** The kinds of objects. */
    public enum Folder {
        PACKS,
        SNAPSHOTS,
        MANIFESTS
    }

    @Override
    public Repair inject(Target target) {
        String keyPart = "/" + folder.name().toLowerCase(Locale.ROOT) + "/";
        Repair store = StoreSteps.fail(target, Failure.CORRUPTION, keyPart, folder == Folder.PACKS ? PACK_WRITES : 1);
        if (folder != Folder.PACKS) {
            StoreSteps.awaitBackupError(target, "differs from what was uploaded");
        }
        return () -> {
            store.run();
            target.cluster().awaitHealthy();
            awaitIntactBackup(target);
        };
    }

    private static void awaitIntactBackup(Target target) {
        Backups backups = StoreSteps.backups(target);
        // A restore point can be pruned while it is verified.
        Waits.eventually("an intact restore point")
                .ignoreExceptionsInstanceOf(MillraceException.class)
                .untilAsserted(() -> {
                    backups.create();
                    Restore.Plan verified = backups.verify();
                    target.note("backup verify: " + verified.damagedRanges() + " damaged ranges");
                    assertThat(verified.damage()).isEmpty();
                });
    }
}
