package io.millrace.broker.metadata.routing;

import io.millrace.replication.RetentionOutlook;

/** The offsets and sizes of a partition, and when its oldest records expire. */
public record Bounds(int partition, long logStart, long logEnd, long records, long bytes, RetentionOutlook retention) {}
