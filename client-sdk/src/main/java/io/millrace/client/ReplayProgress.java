package io.millrace.client;

import java.util.List;

/**
 * The state of a replay after the last poll. It counts offsets, some of which have no record.
 *
 * @param done the offsets that were read since {@link Consumer#replay}, at most {@code total}
 * @param total the offsets between the start and {@code end}
 * @param isCaughtUp whether all records before {@code end} were returned. New records do not change it; a seek back does
 * @param end where the replay is caught up. Store it, and pass it to {@link Replay#to} to keep this end after a restart
 * @param warnings what the program should know, such as a wait for an open transaction, or that the oldest records have
 *     expired before the first fetch. They are also logged
 */
public record ReplayProgress(long done, long total, boolean isCaughtUp, Bookmark end, List<String> warnings) {}
