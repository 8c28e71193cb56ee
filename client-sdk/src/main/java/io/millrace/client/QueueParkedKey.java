package io.millrace.client;

import java.time.Instant;

/** A key whose delivery is suspended until it is unparked. The caller owns the array. */
public record QueueParkedKey(byte[] key, String reason, Instant since) {}
