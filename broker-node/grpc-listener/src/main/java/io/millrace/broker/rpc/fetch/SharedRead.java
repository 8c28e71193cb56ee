package io.millrace.broker.rpc.fetch;

import com.google.protobuf.ByteString;
import io.millrace.broker.rpc.group.HostedMember;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultCodec;
import io.millrace.member.AssignedPartition;
import io.millrace.member.GroupMember;
import io.millrace.member.GroupMemberStatus;
import io.millrace.member.InProgress;
import io.millrace.member.PartitionId;
import io.millrace.member.PartitionOwnership;
import io.millrace.member.Progress;
import io.millrace.time.Backoff;
import io.millrace.v1.CommitPart;
import io.millrace.v1.FetchResponse;
import io.millrace.v1.PositionResult;
import io.millrace.v1.ReadRequest;
import io.millrace.v1.SubscribeResponse;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A subscription whose partitions a group assigns. The broker is the member, and the client only commits. The stream needs
 * these commits to release a revoked partition, and to limit the uncommitted records. Without that limit, the first member
 * would receive a whole backlog into its network buffers.
 *
 * <p>A Commit call at this broker wakes the stream. Commits at other brokers, or in transactions, are found by polling the
 * leaders. A turn costs time only for the partitions that have changed.
 *
 * <p>Used by one thread at a time. Other threads pass their results as {@link #events} and {@link #commits}.
 */
final class SharedRead implements StreamedRead<SubscribeReply> {
    private static final Duration LONGEST_POLL = Duration.ofMillis(250);
    private static final Backoff POLLS = Backoff.of(Duration.ofMillis(2), LONGEST_POLL);
    private static final long CLAIM_RETRY_MILLIS = 100;
    private static final int MAX_NAMED_STOPS = 10;
    private static final long WARNING_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** A claimed partition, and what ends the watch for its commits. */
    private record Watched(SharedPartition partition, Runnable endWatch) {}

    private final FetchSubscription subscription;
    private final HostedMember group;
    private final ScheduledExecutorService timers;
    private final LongSupplier nanos;
    private final Heartbeat heartbeat;
    private final long handoverNanos;
    private final CommitWindow window;
    private final GroupMember member;
    private final PartitionOwnership<SharedPartition> ownership;

    private final Map<Integer, Watched> claimed = new HashMap<>();

    /** The partitions whose last sent position is not known to be committed. */
    private final Set<SharedPartition> uncommitted = new LinkedHashSet<>();

    /** Why partitions are not read until the group is reset, by number. */
    private final Map<Integer, String> stopReasons = new TreeMap<>();

    /** The offsets that the watches have reported since the last turn. */
    private final Map<SharedPartition, Long> commits = new ConcurrentHashMap<>();

    /** Holds at most one event of the claims, and one of the polls. */
    private final Queue<Runnable> events = new ConcurrentLinkedQueue<>();

    private volatile Runnable wake = () -> {};
    private volatile Map<PartitionId, InProgress> inProgress = Map.of();
    private boolean isClaiming;
    private boolean isPolling;
    private boolean hasNewPartitions;
    private long pollNanos = LONGEST_POLL.toNanos();

    /** Since when a partition could not be claimed, and the last reason; null: the last claims have succeeded. */
    private @Nullable Long unclaimedSinceNanos;

    private String unclaimedReason = "";

    /** When the next response names the partitions that are stopped; null: there are none. */
    private @Nullable Long stopsDueNanos;

    /** @param subscription has no partitions yet */
    SharedRead(
            ReadRequest request,
            FetchSubscription subscription,
            HostedMember group,
            ScheduledExecutorService timers,
            LongSupplier nanos) {
        this.subscription = subscription;
        this.group = group;
        this.timers = timers;
        this.nanos = nanos;
        this.heartbeat = new Heartbeat(nanos);
        this.handoverNanos = TimeUnit.MILLISECONDS.toNanos(Integer.toUnsignedLong(request.getHandoverTimeoutMillis()));
        this.window = new CommitWindow(request.getMaxUncommitted(), handoverNanos);
        this.member = group.member(() -> inProgress, () -> wake.run());
        this.ownership = new PartitionOwnership<>(new Readers(), member);
    }

    @Override
    public void open(Runnable wakeStream) {
        wake = wakeStream;
        member.start();
    }

    @Override
    public void close() {
        claimed.values().forEach(each -> each.endWatch().run());
        var _ = member.leave();
    }

    @Override
    public boolean update() {
        GroupMemberStatus status = member.status();
        group.checkTopic();
        Fault failure = status.ended();
        if (failure != null) {
            throw failure.asException();
        }
        hasNewPartitions = false;
        ownership.assign(status.partitions());
        takeCommits();
        for (Runnable event = events.poll(); event != null; event = events.poll()) {
            event.run();
        }
        ownership.update();
        claim(status.member());
        schedulePoll();
        return hasNewPartitions;
    }

    private final class Readers implements PartitionOwnership.Readers<SharedPartition> {
        @Override
        public void revoke(SharedPartition partition) {
            subscription.remove(partition.reader());
            partition.revoke(nanos.getAsLong());
            track(partition);
        }

        @Override
        public boolean tryResume(SharedPartition partition) {
            stopReasons.remove(partition.number());
            partition.keep();
            read(partition);
            return true;
        }

        @Override
        public boolean mayRelease(SharedPartition partition) {
            return partition.mayRelease(nanos.getAsLong(), handoverNanos);
        }

        @Override
        public void drop(SharedPartition partition) {
            subscription.remove(partition.reader());
            Objects.requireNonNull(claimed.remove(partition.number()))
                    .endWatch()
                    .run();
            uncommitted.remove(partition);
            stopReasons.remove(partition.number());
            window.dropped(partition.uncommitted());
        }
    }

    private SharedPartition claimed(int number) {
        return Objects.requireNonNull(claimed.get(number)).partition();
    }

    private boolean isClaimed(SharedPartition partition) {
        return partition.equals(ownership.reader(partition.assigned().partition()));
    }

    private void read(SharedPartition partition) {
        subscription.add(partition.reader());
        hasNewPartitions = true;
    }

    private void track(SharedPartition partition) {
        if (partition.awaitsCommit()) {
            uncommitted.add(partition);
        } else {
            uncommitted.remove(partition);
        }
    }

    private void post(Runnable event) {
        events.add(event);
        wake.run();
    }

    private void postAfter(long millis, Runnable event) {
        var _ = timers.schedule(() -> post(event), millis, TimeUnit.MILLISECONDS);
    }

    private void claim(ByteString memberId) {
        if (isClaiming) {
            return;
        }
        List<AssignedPartition> partitions =
                ownership.unclaimed().stream().filter(group::isOfTopic).toList();
        if (partitions.isEmpty()) {
            unclaimedSinceNanos = null;
            return;
        }
        isClaiming = true;
        partitions.forEach(ownership::claiming);
        var _ = group.claim(memberId, partitions)
                .thenAccept(results -> post(() -> {
                    for (int i = 0; i < partitions.size(); i++) {
                        if (ownership.isClaiming(partitions.get(i))) {
                            onClaimed(partitions.get(i), results.get(i));
                        }
                    }
                    postAfter(CLAIM_RETRY_MILLIS, () -> isClaiming = false);
                }));
    }

    private void onClaimed(AssignedPartition assigned, PositionResult result) {
        if (isOwned(assigned, result)) {
            SharedPartition partition = new SharedPartition(
                    assigned,
                    Progress.parse(result.getPosition(), result.getMetadata()).within(result.getLogEnd()),
                    result.getHorizon());
            Runnable endWatch = group.watchCommits(assigned, offset -> {
                commits.merge(partition, offset, Math::max);
                wake.run();
            });
            claimed.put(partition.number(), new Watched(partition, endWatch));
            ownership.claimed(assigned, partition);
            read(partition);
        } else {
            ownership.retry(assigned);
            unclaimedSinceNanos = Objects.requireNonNullElse(unclaimedSinceNanos, nanos.getAsLong());
            unclaimedReason = "Cannot claim partition " + assigned.partition().partition() + " yet: "
                    + result.getError().getMessage();
        }
    }

    /** Returns whether a result confirms the ownership. Drops a partition that has a newer owner. */
    private boolean isOwned(AssignedPartition assigned, PositionResult result) {
        if (result.hasError()) {
            var _ = isFenced(assigned, FaultCodec.decode(result.getError()));
            return false;
        }
        if (result.getOwnerEpoch() > assigned.epoch()) {
            ownership.fenced(assigned, result.getOwnerEpoch());
        }
        return result.getOwnerEpoch() == assigned.epoch();
    }

    private boolean isFenced(AssignedPartition assigned, Fault fault) {
        if (fault.code() == ErrorCode.FENCED) {
            ownership.fenced(assigned, fault.detail() instanceof Fault.Owner owner ? owner.epoch() : assigned.epoch());
        }
        return fault.code() == ErrorCode.FENCED;
    }

    private void takeCommits() {
        int records = 0;
        for (SharedPartition each : List.copyOf(commits.keySet())) {
            records += committed(each, Objects.requireNonNull(commits.remove(each)));
            pollNanos = LONGEST_POLL.toNanos();
        }
        window.committed(records, nanos.getAsLong());
    }

    /** Notes a committed offset, and returns the number of records that it adds. */
    private int committed(SharedPartition partition, long offset) {
        if (!isClaimed(partition)) {
            return 0;
        }
        int records = partition.committed(offset);
        track(partition);
        return records;
    }

    /** Polls while any position is uncommitted: often if the stream waits for commits that only polls find, and otherwise rarely. */
    private void schedulePoll() {
        if (uncommitted.isEmpty()) {
            inProgress = Map.of();
        } else if (!isPolling) {
            isPolling = true;
            postAfter(TimeUnit.NANOSECONDS.toMillis(pollNanos), this::poll);
        }
    }

    private void poll() {
        List<SharedPartition> open = List.copyOf(uncommitted);
        long now = nanos.getAsLong();
        inProgress = open.stream()
                .collect(Collectors.toMap(each -> each.assigned().partition(), each -> each.inProgress(now)));
        isPolling = !open.isEmpty();
        if (isPolling) {
            var _ = group.positions(open.stream().map(SharedPartition::assigned).toList())
                    .thenAccept(results -> post(() -> onPolled(open, results)));
        }
    }

    private void onPolled(List<SharedPartition> open, List<PositionResult> results) {
        boolean isWaiting = window.isHalfFull() || open.stream().anyMatch(SharedPartition::isRevoked);
        int records = 0;
        for (int i = 0; i < open.size(); i++) {
            SharedPartition each = open.get(i);
            if (isClaimed(each) && isOwned(each.assigned(), results.get(i))) {
                records += committed(each, results.get(i).getPosition());
            }
        }
        window.committed(records, nanos.getAsLong());
        pollNanos = isWaiting && records > 0 ? Math.max(POLLS.firstNanos(), pollNanos / 8) : POLLS.after(pollNanos);
        isPolling = false;
    }

    @Override
    public @Nullable SubscribeReply response(LongPredicate mayHold) {
        messages().limitTo(window.responseRecords());
        SubscribeReply records = subscription.response(mayHold);
        boolean areStopsDue = stopsDueNanos != null && nanos.getAsLong() - stopsDueNanos >= 0;
        if (records == null && !heartbeat.isDue() && !areStopsDue) {
            return null;
        }
        heartbeat.sent();
        SubscribeReply reply = records == null ? SubscribeReply.empty() : records;
        SubscribeResponse.Builder response = reply.rest().toBuilder();
        long now = nanos.getAsLong();
        for (WireRecords.Run run : reply.records().runs()) {
            claimed(run.partition()).sent(run.end(), run.records(), now);
            window.sent(run.records(), now);
        }
        for (CommitPart position : reply.rest().getPositionsList()) {
            track(claimed(position.getPartition()));
        }
        schedulePoll();
        if (records == null) {
            addWarnings(response, now);
        }
        if (areStopsDue) {
            addStops(response, now);
        }
        return reply.with(response.setRemaining(subscription.remaining()));
    }

    private void addStops(SubscribeResponse.Builder response, long now) {
        List<String> reasons =
                stopReasons.values().stream().limit(MAX_NAMED_STOPS).toList();
        response.addAllWarnings(reasons);
        stopsDueNanos = reasons.isEmpty() ? null : Long.valueOf(now + WARNING_NANOS);
    }

    private void addWarnings(SubscribeResponse.Builder response, long now) {
        if (window.responseRecords() == 0) {
            response.addWarnings("The stream is paused, because " + window.uncommitted()
                    + " records are not committed (max_uncommitted). Commit the positions of each response.");
        }
        uncommitted.stream()
                .filter(each -> each.isRevokedFor(now, WARNING_NANOS))
                .findFirst()
                .ifPresent(each -> response.addWarnings("Partition " + each.number()
                        + " cannot move to another member until its last position is committed."));
        if (now - member.confirmedNanos() > WARNING_NANOS) {
            response.addWarnings(
                    "This broker cannot reach the group's coordinator. Try another broker if this persists.");
        }
        if (unclaimedSinceNanos != null && now - unclaimedSinceNanos > WARNING_NANOS) {
            response.addWarnings(unclaimedReason);
        }
    }

    @Override
    public boolean wantsFetch() {
        return subscription.partitionCount() > 0 && window.responseRecords() > 0;
    }

    @Override
    public boolean isCommitted() {
        return true;
    }

    @Override
    public boolean hasBacklog() {
        return subscription.hasBacklog();
    }

    @Override
    public @Nullable SliceFetch next(int maxBytes, int maxWaitMillis) {
        return subscription.next(maxBytes, maxWaitMillis);
    }

    @Override
    public void repeat(SliceFetch fetch) {
        subscription.repeat(fetch);
    }

    @Override
    public int partitionCount() {
        return claimed.size();
    }

    @Override
    public boolean take(SliceFetch fetch, FetchResponse answer) {
        return subscription.take(fetch, answer, (reader, fault) -> {
            SharedPartition partition = claimed(reader.number());
            return isFenced(partition.assigned(), fault) || stopIfOutOfRange(partition, fault);
        });
    }

    private boolean stopIfOutOfRange(SharedPartition partition, Fault fault) {
        // A truncation ends the stream, because it needs no reset: the next stream begins at the committed offset.
        if (fault.code() != ErrorCode.OFFSET_OUT_OF_RANGE
                || fault.isTruncationAt(partition.reader().next())
                || partition.reader().isOldNews(fault)) {
            return false;
        }
        subscription.remove(partition.reader());
        stopReasons.put(
                partition.number(),
                "Partition " + partition.number() + " is stopped until the group is reset: " + fault.message());
        stopsDueNanos = nanos.getAsLong();
        return true;
    }

    @Override
    public RecordMessages messages() {
        return subscription.messages();
    }

    @Override
    public boolean isDone() {
        return false;
    }

    @Override
    public long tickMillis() {
        return Heartbeat.TICK_MILLIS;
    }
}
