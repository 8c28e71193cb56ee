package io.millrace.mirror.copy;

import com.google.common.collect.AbstractIterator;
import io.millrace.broker.metadata.image.CleanupConfig;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.mirror.copy.CommittedBatches.Batch;
import io.millrace.mirror.source.MirrorSource;
import io.millrace.mirror.source.SourceReader;
import io.millrace.record.Batches;
import io.millrace.replication.read.MirrorStatus;
import io.millrace.replication.shard.StoredBatches.Stored;
import io.millrace.replication.state.mode.WriteMode;
import io.millrace.replication.state.transaction.AbortedRanges;
import io.millrace.v1.VerifyMirrorRequest;
import io.millrace.v1.VerifyMirrorResponse;
import java.nio.ByteBuffer;
import java.util.Collections;
import java.util.Iterator;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Fetches the records of a mirrored partition again, and compares them with the stored ones. */
public final class MirrorVerifier {
    private static final long STEP_NANOS = TimeUnit.SECONDS.toNanos(2);
    /** How much longer a step waits for a source that throttles the link. */
    private static final long THROTTLE_NANOS = TimeUnit.SECONDS.toNanos(8);

    private MirrorVerifier() {}

    /**
     * Compares for a few seconds, on the partition's leader. The copy ends at the log end, or at the promotion offset.
     * Offsets below either log start are skipped. A step that the source throttles may end where it began, if the
     * request allows that. Faults: those of the source, and of a read.
     */
    public static VerifyMirrorResponse step(
            Place place, MirrorSource source, VerifyMirrorRequest request, LongSupplier nanos) {
        MirrorStatus status = place.shard().mirrors().status(place.id());
        long end = status.mode() != WriteMode.MIRROR && status.promotionOffset() >= 0
                ? status.promotionOffset()
                : status.partition().logEnd();
        BatchComparison comparison = new BatchComparison(
                CleanupConfig.effective(place.topic().config()).compacts());
        PartitionOrigin origin = PartitionOrigin.of(
                Objects.requireNonNull(place.topic().mirror()), place.id().number());
        long first = Math.max(request.getFromOffset(), place.status().logStart());
        long next = first;
        boolean isThrottled = false;
        try (SourceReader reader = source.reader()) {
            SourceLog log = new SourceLog(reader, origin);
            long deadlineNanos = nanos.getAsLong() + STEP_NANOS;
            while (next < end && nanos.getAsLong() - deadlineNanos < 0) {
                SourceLog.Range range = log.read(next, () -> nanos.getAsLong() - deadlineNanos >= THROTTLE_NANOS);
                if (range == null) {
                    isThrottled = true;
                    break;
                }
                if (range.batches().isEmpty() && range.from() >= range.bounds().logEnd() && range.from() < end) {
                    comparison.add(range.from(), end - 1, BatchComparison.ONLY_HERE);
                    next = end;
                } else {
                    next = Math.min(range.to(), end);
                    comparison.compare(
                            range.batches().iterator(),
                            new LocalBatches(place, range.from(), next),
                            range.from(),
                            next);
                }
            }
        } catch (FaultException e) {
            // The step keeps its progress. If the source still fails, the next one reports that.
            if (next == first || e.fault().code() != ErrorCode.SOURCE_UNAVAILABLE) {
                throw e;
            }
        }
        if (next == first && next < end && !isThrottled) {
            throw origin.unavailable("The source returned no records at offset " + next + ". Try again.");
        }
        if (next == first && isThrottled && !request.getAllowNoProgress()) {
            throw origin.unavailable("The source throttles the link. Raise the link's read quota there, or try again.");
        }
        long logStart = place.status().logStart(); // a trim may have overtaken the comparison
        return VerifyMirrorResponse.newBuilder()
                .setNextOffset(next)
                .setDone(next >= end)
                .setRecords(comparison.records())
                .addAllDifferences(comparison.differences().stream()
                        .filter(one -> one.getLastOffset() >= logStart)
                        .toList())
                .build();
    }

    /**
     * Reads one extent at a time. Skips aborted batches, as the source's side does: a topic has them from the time before
     * a failback.
     */
    private static final class LocalBatches extends AbstractIterator<Batch> {
        private final Place place;
        private final long end;
        private long next;
        private long extentEnd;
        private ByteBuffer extent = ByteBuffer.allocate(0);
        private AbortedRanges aborted = AbortedRanges.NONE;
        private Iterator<Batches.Batch> batches = Collections.emptyIterator();

        LocalBatches(Place place, long from, long end) {
            this.place = place;
            this.next = from;
            this.end = end;
        }

        @Override
        protected @Nullable Batch computeNext() {
            while (true) {
                while (batches.hasNext()) {
                    Batches.Batch batch = batches.next();
                    // After a compaction, the next extent may repeat batches.
                    if (batch.header().lastOffset() >= next && aborted.of(batch.header()) == null) {
                        next = batch.header().lastOffset() + 1;
                        return new Batch(
                                batch.header(),
                                extent.slice(batch.position(), batch.header().sizeInBytes()));
                    }
                }
                next = Math.max(next, extentEnd);
                Stored stored = next < end ? place.shard().batches().next(place.id(), next, end) : null;
                if (stored == null) {
                    return endOfData();
                }
                extent = stored.batches();
                aborted = stored.aborted();
                extentEnd = stored.row().lastOffset() + 1;
                batches = new Batches(extent).iterator();
            }
        }
    }
}
