package io.millrace.broker.rpc.fetch;

import io.millrace.replay.ReplayPlan;
import io.millrace.v1.Bookmark;
import io.millrace.v1.FetchRequest;
import io.millrace.v1.FetchResponse;
import io.millrace.v1.Mark;
import io.millrace.v1.SubscribeResponse;
import java.util.List;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/** Adds bookmarks, progress and heartbeats to the responses of a subscription. Used by one thread at a time. */
final class BookmarkedRead implements StreamedRead<SubscribeResponse> {
    private final FetchSubscription subscription;
    private final ReplayPlan plan;
    private final Heartbeat heartbeat;
    private boolean isFirst = true;
    private boolean wasCaughtUp;
    private boolean hasReportedExpiry;

    BookmarkedRead(FetchSubscription subscription, ReplayPlan plan, LongSupplier nanos) {
        this.subscription = subscription;
        this.plan = plan;
        this.heartbeat = new Heartbeat(nanos);
    }

    @Override
    public @Nullable SubscribeResponse response(LongPredicate mayHold) {
        SubscribeResponse records = subscription.response(mayHold);
        List<SubscribedPartition> partitions = subscription.partitions();
        Bookmark.Builder moved =
                Bookmark.newBuilder().setMarkCount(partitions.size()).setTopicId(plan.topicId());
        boolean isCaughtUp = true;
        boolean startHasRisen = false;
        for (SubscribedPartition partition : partitions) {
            isCaughtUp &= partition.isCaughtUp();
            startHasRisen |= partition.startHasRisen();
            Mark mark = partition.newMark();
            if (mark != null) {
                moved.putMarks(partition.number(), mark);
            }
        }
        boolean hasNews = moved.getMarksCount() > 0 || isCaughtUp != wasCaughtUp || heartbeat.isDue();
        if (records == null && !hasNews) {
            return null;
        }
        SubscribeResponse.Builder response = records == null ? SubscribeResponse.newBuilder() : records.toBuilder();
        if (isFirst) {
            response.setEnd(plan.end()).addAllWarnings(plan.warnings());
        }
        if (startHasRisen && !hasReportedExpiry) {
            hasReportedExpiry = true;
            response.addWarnings(ReplayPlan.START_HAS_RISEN);
        }
        isFirst = false;
        wasCaughtUp = isCaughtUp;
        heartbeat.sent();
        return response.setBookmark(moved)
                .setRemaining(subscription.remaining())
                .setCaughtUp(isCaughtUp)
                .build();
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
    public FetchRequest next(int maxBytes, int maxWaitMillis) {
        return subscription.next(maxBytes, maxWaitMillis);
    }

    @Override
    public boolean take(FetchResponse answer) {
        return subscription.take(answer);
    }

    @Override
    public long tickMillis() {
        return Heartbeat.TICK_MILLIS;
    }
}
