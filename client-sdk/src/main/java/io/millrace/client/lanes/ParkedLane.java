package io.millrace.client.lanes;

import java.nio.ByteBuffer;
import org.jspecify.annotations.Nullable;

/**
 * A snapshot of a parked lane.
 *
 * @param key {@code null}: a single record without a key, or a whole partition
 * @param offset offset of the poison record
 * @param waiting number of later records of the key that were read since
 */
public record ParkedLane(@Nullable ByteBuffer key, long offset, Poison poison, int waiting) {}
