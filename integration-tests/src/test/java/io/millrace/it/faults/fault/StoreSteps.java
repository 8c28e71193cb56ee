package io.millrace.it.faults.fault;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.client.admin.Backups;
import io.millrace.it.cluster.FaultyMount;
import io.millrace.it.cluster.FaultyMount.Failure;
import io.millrace.it.faults.testbed.Waits;

/** The steps that the faults of the object store share. The periodic backups provide the requests. */
final class StoreSteps {
    private StoreSteps() {}

    /** Starts a failure of the objects whose key contains a text, and waits until it has affected some system calls. */
    static Fault.Repair fail(Target target, Failure failure, String keyPart, int calls) {
        target.cluster().awaitHealthy();
        FaultyMount mount = target.round().testbed().storeMount();
        mount.fail(failure, keyPart);
        Waits.eventually("requests that meet the failure of the store").until(mount::hits, hits -> hits >= calls);
        return () -> {
            mount.repair();
            target.note(mount.hits() + " system calls were affected");
        };
    }

    static void awaitBackupError(Target target, String text) {
        Waits.eventually("an error in the status of the backups")
                .untilAsserted(
                        () -> assertThat(backups(target).status().error()).contains(text));
    }

    static Backups backups(Target target) {
        return target.round().testbed().client().admin().backups();
    }
}
