package io.millrace.broker.metadata.image;

/**
 * The rules that only the queue of a share group has.
 *
 * @param maxLeases the maximum number of leased records of a partition, or 0 for no limit
 * @param readsUncommitted records of open and aborted transactions are delivered too
 * @param startMillis if positive, the queue starts at the first record with this timestamp or a later one
 * @param refusesRenewals share consumers cannot renew their locks
 */
public record ShareRules(int maxLeases, boolean readsUncommitted, long startMillis, boolean refusesRenewals) {
    public static final ShareRules DEFAULT = new ShareRules(0, false, 0);

    /** Creates rules that allow renewals. */
    public ShareRules(int maxLeases, boolean readsUncommitted, long startMillis) {
        this(maxLeases, readsUncommitted, startMillis, false);
    }

    public ShareRules withStartMillis(long next) {
        return new ShareRules(maxLeases, readsUncommitted, next, refusesRenewals);
    }
}
