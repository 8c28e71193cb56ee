package io.millrace.broker.queue.source;

import io.millrace.record.LogRecord;
import io.millrace.replication.state.ShardClock;
import java.util.Map;
import java.util.NavigableMap;

/**
 * The shard times from which the delays and times to live of some records count. Pure.
 *
 * <p>That is the time of the append, or the record's timestamp if it is later. A timestamp is later if its publisher
 * schedules the message with it, or if the shard time had not made up for an outage yet.
 *
 * @param appendMillis append times by the first offset of each extent
 * @param isStampedByBroker no timestamp is meant to be in the future
 */
record PublishTimes(NavigableMap<Long, Long> appendMillis, ShardClock.Reading clock, boolean isStampedByBroker) {
    long millis(LogRecord record) {
        Map.Entry<Long, Long> extent = appendMillis.floorEntry(record.offset());
        long stamp = Math.max(0, record.timestamp()) - clock.wallAheadMillis();
        return Math.max(
                extent == null ? 0 : extent.getValue(), isStampedByBroker ? Math.min(stamp, clock.nowMillis()) : stamp);
    }
}
