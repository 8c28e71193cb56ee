package io.millrace.client;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides what happens to a record that has failed permanently. A worker calls it; if it throws, the key is parked. */
interface PoisonPolicy {
    Logger LOG = LoggerFactory.getLogger(PoisonPolicy.class);

    /** Parks the key until an operator or the application retries or skips the record. */
    PoisonPolicy PARK = (record, error, attempts) -> false;

    PoisonPolicy SKIP = (record, error, attempts) -> {
        LOG.warn(
                "Skipped the record in {} at offset {} after {} failed attempts",
                record.topicPartition(),
                record.offset(),
                attempts,
                error);
        return true;
    };

    /** Returns true if the record is settled and its key continues, false if the key must be parked. */
    boolean isSettled(ConsumerRecord record, Throwable error, int attempts) throws Exception;
}
