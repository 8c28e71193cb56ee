package io.millrace.broker;

import io.millrace.broker.fixture.TestBroker;

/** For tests that look at the segment files of a running broker. */
public final class StoredRecords {
    private StoredRecords() {}

    /** Checkpoints all data shards. Until then, the newest small records are only in the Raft log. */
    public static void flush(TestBroker running) {
        running.broker.shards().shards().forEach(shard -> shard.files().checkpoint());
    }
}
