package io.millrace.broker.rpc.fetch;

import io.millrace.broker.metadata.image.Topic;
import io.millrace.protocol.Faults;
import io.millrace.replay.Bound;
import io.millrace.v1.ReadRequest;
import io.millrace.v1.StartPoint;
import io.millrace.v1.SubscribeRequest;
import org.jspecify.annotations.Nullable;

/** Checks and interprets the requests of Read. A Subscribe call is a request that has only its base. */
final class ReadRequests {
    /** Each filter is applied to each record. */
    private static final int MAX_FILTERS = 1_000;

    private static final int MAX_UNCOMMITTED = 1_000_000;

    private ReadRequests() {}

    static void check(ReadRequest request) {
        SubscribeRequest base = request.getBase();
        boolean hasGroup = !base.getGroup().isEmpty();
        rejectIf(
                base.getWhereCount() > MAX_FILTERS,
                base,
                "A subscription can have at most " + MAX_FILTERS + " filters, but this one has " + base.getWhereCount()
                        + ".");
        rejectIf(base.getLimit() < 0, base, "The limit must not be negative. Use 0 for no limit.");
        rejectIf(
                hasGroup && from(request) instanceof Bound.Marks,
                base,
                "A group starts at its committed offsets. Set either base.group or resume.");
        rejectIf(
                base.getStopAtEnd() && (request.hasTo() || request.hasToMarks()),
                base,
                "The request has two ends. Set only one of base.stop_at_end, to and to_marks.");
        rejectIf(
                request.hasTo() && request.getTo().getPointCase() == StartPoint.PointCase.POINT_NOT_SET,
                base,
                "The field 'to' is empty. Set its offset, timestamp_millis or end.");
        if (!request.getShared()) {
            rejectIf(
                    request.getHandoverTimeoutMillis() != 0 || request.getMaxUncommitted() != 0,
                    base,
                    "handover_timeout_millis and max_uncommitted apply only to a shared group. Set 'shared', or omit them.");
            return;
        }
        rejectIf(!hasGroup, base, "A shared stream needs a group. Set base.group.");
        rejectIf(
                to(request) != null || base.getLimit() != 0 || base.getPartitionsCount() > 0,
                base,
                "The group assigns the partitions of a shared stream, which runs until it is cancelled. Omit the end, base.limit and base.partitions.");
        rejectIf(
                Integer.toUnsignedLong(request.getMaxUncommitted()) > MAX_UNCOMMITTED,
                base,
                "max_uncommitted must be at most " + MAX_UNCOMMITTED + ".");
    }

    private static void rejectIf(boolean isInvalid, SubscribeRequest base, String message) {
        if (isInvalid) {
            throw Faults.invalid(Topic.resource(base.getTopic()), message);
        }
    }

    static Bound from(ReadRequest request) {
        if (request.getResume().getSerializedSize() > 0) {
            return new Bound.Marks(request.getResume());
        }
        return hasFrom(request.getBase()) ? new Bound.Point(request.getBase().getFrom()) : Bound.START;
    }

    /** Returns the request for a Subscribe call. Without a start, an end and a group, it has only new records. */
    static ReadRequest of(SubscribeRequest base) {
        boolean isTail =
                !hasFrom(base) && !base.getStopAtEnd() && base.getGroup().isEmpty();
        return ReadRequest.newBuilder()
                .setBase(isTail ? base.toBuilder().setFrom(Bound.END.point()).build() : base)
                .build();
    }

    private static boolean hasFrom(SubscribeRequest base) {
        return base.getFrom().getPointCase() != StartPoint.PointCase.POINT_NOT_SET;
    }

    /** Returns null if the stream has no end. */
    static @Nullable Bound to(ReadRequest request) {
        return switch (request.getStopCase()) {
            case TO -> new Bound.Point(request.getTo());
            case TO_MARKS -> new Bound.Marks(request.getToMarks());
            case STOP_NOT_SET -> request.getBase().getStopAtEnd() ? Bound.END : null;
        };
    }

    static RecordMessages messages(SubscribeRequest request) {
        return new RecordMessages(
                request.getTopic(),
                SubscriptionFilter.of(request.getWhereList()),
                !request.getWithoutValues(),
                request.getLimit() == 0 ? Long.MAX_VALUE : request.getLimit());
    }
}
