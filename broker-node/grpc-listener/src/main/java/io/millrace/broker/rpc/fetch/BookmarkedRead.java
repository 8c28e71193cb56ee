package io.millrace.broker.rpc.fetch;

import io.millrace.replay.ReplayPlan;
import io.millrace.replay.Span;
import io.millrace.v1.Bookmark;
import io.millrace.v1.FetchResponse;
import io.millrace.v1.SubscribeResponse;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Adds bookmarks, progress and heartbeats to the responses of a subscription. Used by one thread at a time. */
final class BookmarkedRead implements StreamedRead<SubscribeReply> {
    private final FetchSubscription subscription;
    private final ReplayPlan plan;
    private final Heartbeat heartbeat;
    private List<Span> longer = List.of();
    private boolean isFirst = true;
    private boolean wasCaughtUp;
    private boolean hasReportedExpiry;

    BookmarkedRead(FetchSubscription subscription, ReplayPlan plan, LongSupplier nanos) {
        this.subscription = subscription;
        this.plan = plan;
        this.heartbeat = new Heartbeat(nanos);
    }

    @Override
    public @Nullable SubscribeReply response(LongPredicate mayHold) {
        SubscribeReply records = subscription.response(mayHold);
        Bookmark.Builder moved =
                Bookmark.newBuilder().setMarkCount(partitionCount()).setTopicId(plan.topicId());
        subscription.newMarks(moved::putMarks);
        PartitionSlice.Totals totals = subscription.totals();
        boolean isCaughtUp = totals.isCaughtUp();
        boolean hasNews = moved.getMarksCount() > 0 || isCaughtUp != wasCaughtUp || heartbeat.isDue();
        if (records == null && !hasNews) {
            return null;
        }
        SubscribeReply reply = records == null ? SubscribeReply.empty() : records;
        SubscribeResponse.Builder response = reply.rest().toBuilder();
        if (isFirst || !longer.equals(subscription.longerSpans())) {
            longer = subscription.longerSpans();
            response.setEnd(plan.end(longer));
        }
        if (isFirst) {
            response.addAllWarnings(plan.warnings());
        }
        if (totals.startHasRisen() && !hasReportedExpiry) {
            hasReportedExpiry = true;
            response.addWarnings(ReplayPlan.START_HAS_RISEN);
        }
        isFirst = false;
        wasCaughtUp = isCaughtUp;
        heartbeat.sent();
        return reply.with(
                response.setBookmark(moved).setRemaining(totals.remaining()).setCaughtUp(isCaughtUp));
    }

    @Override
    public RecordMessages messages() {
        return subscription.messages();
    }

    @Override
    public boolean isDone() {
        return subscription.isDone();
    }

    @Override
    public @Nullable SliceFetch next(int maxBytes, int maxWaitMillis) {
        return subscription.next(maxBytes, maxWaitMillis);
    }

    @Override
    public boolean take(SliceFetch fetch, FetchResponse answer) {
        return subscription.take(fetch, answer);
    }

    @Override
    public void repeat(SliceFetch fetch) {
        subscription.repeat(fetch);
    }

    @Override
    public int partitionCount() {
        return subscription.partitionCount();
    }

    @Override
    public boolean hasBacklog() {
        return subscription.hasBacklog();
    }

    @Override
    public long tickMillis() {
        return Heartbeat.TICK_MILLIS;
    }
}
