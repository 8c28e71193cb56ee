package io.millrace.broker.metadata.quota;

import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.protocol.Faults;
import java.util.Arrays;

/**
 * A limit of the cluster that all namespaces share. A namespace with a quota may use half of the remaining capacity, so
 * some is always left for others. It is checked before a change is proposed, so concurrent requests can exceed a share.
 *
 * @param items what is counted, in the plural
 */
public record SharedLimit(String items, long max) {
    /** Whether a namespace is held to its shares: it has a quota of any kind, and there are other namespaces. */
    public static boolean appliesTo(Namespace namespace, QuotaSet quotas, int namespaces) {
        return namespaces > 1
                && Arrays.stream(QuotaKind.values())
                        .anyMatch(kind -> quotas.limit(QuotaEntity.of(namespace).key(kind)) != null);
    }

    /** Returns how much a namespace may have while the others have this much. */
    public long share(long others) {
        return (Math.max(0, max - others) + 1) / 2;
    }

    /**
     * Checks what a namespace would have after a change.
     *
     * @throws io.millrace.error.FaultException QUOTA_EXCEEDED
     */
    public void check(Namespace namespace, long wanted, long others) {
        long share = share(others);
        if (wanted > share) {
            throw Faults.failed(
                    ErrorCode.QUOTA_EXCEEDED,
                    namespace.resource(),
                    "Namespace " + namespace + " has used its share of " + share + " " + items
                            + ". A namespace with a quota may use half of the capacity that other namespaces do not use, and the cluster's limit is "
                            + max + ". Delete what is no longer used.",
                    new Fault.LimitHit(items, share, wanted));
        }
    }
}
