package io.millrace.cli.doctor;

import io.millrace.cli.output.Figures;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.admin.Quotas;
import java.util.List;

/** Checks whether namespaces are close to their quota of stored bytes. */
final class StorageQuotas {
    private static final double WARNING_PART = 0.9;

    private StorageQuotas() {}

    /** Returns nothing if the brokers are too old to have quotas. */
    static List<Finding> look(MillraceClient client) {
        try {
            return judge(client.admin().quotas().list());
        } catch (MillraceException e) {
            return List.of();
        }
    }

    static List<Finding> judge(List<Quotas.Status> quotas) {
        return quotas.stream()
                .filter(one ->
                        one.kind() == Quotas.Kind.STORED_BYTES && one.used().orElse(-1) >= WARNING_PART * one.limit())
                .map(StorageQuotas::warning)
                .toList();
    }

    private static Finding warning(Quotas.Status quota) {
        long used = quota.used().orElseThrow();
        return Finding.warning(
                "quota",
                "namespace " + quota.name() + " stores " + Figures.bytes(used) + " of " + Figures.bytes(quota.limit())
                        + (used >= quota.limit() ? ", and refuses writes" : ""),
                "Trim or delete its topics, or run: millrace quota set namespace " + quota.name()
                        + " --stored-bytes SIZE");
    }
}
