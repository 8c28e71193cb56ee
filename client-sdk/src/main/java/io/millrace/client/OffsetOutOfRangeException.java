package io.millrace.client;

import io.millrace.error.Fault;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The requested offset was deleted by retention or is above the log end, or compaction has removed records that the
 * reader needs. In that case, {@link #lostFrom} and {@link #lostTo} are both its position. The consumer keeps its position
 * until the caller seeks, unless {@link ConsumerConfig#outOfRange} enables an automatic reset.
 */
public final class OffsetOutOfRangeException extends MillraceException {
    private static final long serialVersionUID = 1L;

    private static final Pattern PARTITION = Pattern.compile("topic/(.+)/(\\d{1,9})");

    private final long logStart;
    private final long logEnd;
    private final long lostFrom;
    private final long lostTo;

    OffsetOutOfRangeException(Fault fault, @Nullable Throwable cause) {
        super(fault, cause);
        Fault.OffsetRange range =
                fault.detail() instanceof Fault.OffsetRange given ? given : new Fault.OffsetRange(-1, -1, 0, 0);
        this.logStart = range.logStart();
        this.logEnd = range.logEnd();
        this.lostFrom = range.lostFrom();
        this.lostTo = range.lostTo();
    }

    /**
     * Returns the partition in which to seek.
     *
     * @throws IllegalStateException if the error is not about one partition; that of a poll always is
     */
    public TopicPartition topicPartition() {
        Matcher partition = PARTITION.matcher(resource());
        if (!partition.matches()) {
            throw new IllegalStateException("the error is about " + resource() + ", not about a partition");
        }
        return new TopicPartition(partition.group(1), Integer.parseInt(partition.group(2)));
    }

    /** Returns the log start offset, or -1 if unknown. */
    public long logStart() {
        return logStart;
    }

    /** Returns the log end offset, or -1 if unknown. */
    public long logEnd() {
        return logEnd;
    }

    /** Returns the start of the range {@code [lostFrom, lostTo)} that this consumer missed, which may be empty. */
    public long lostFrom() {
        return lostFrom;
    }

    public long lostTo() {
        return lostTo;
    }
}
