package io.millrace.broker.rpc.fetch;

import com.google.protobuf.ByteString;
import io.millrace.broker.rpc.group.HostedMember;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultCodec;
import io.millrace.member.Duty;
import io.millrace.member.GroupMember;
import io.millrace.member.InProgress;
import io.millrace.member.PartitionId;
import io.millrace.member.Progress;
import io.millrace.member.Standing;
import io.millrace.time.Backoff;
import io.millrace.v1.FetchResponse;
import io.millrace.v1.PositionResult;
import io.millrace.v1.ReadRequest;
import io.millrace.v1.SubscribeResponse;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Queue;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongPredicate;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A subscription whose partitions a group assigns. The broker is the member, and the client only commits. These commits go to
 * the leaders of the partitions, so the stream polls for them: to release a revoked partition, and to limit the uncommitted
 * records. Without that limit, the first member would receive a whole backlog into its network buffers.
 *
 * <p>Used by one thread at a time. Other threads pass their results as {@link #events}.
 */
final class SharedRead implements StreamedRead<SubscribeReply> {
    private static final int DEFAULT_UNCOMMITTED = 1_000;

    /** The uncommitted records are divided into this many responses, so that the client need not wait for the next. */
    private static final int RESPONSES_IN_FLIGHT = 4;

    private static final Backoff POLLS = Backoff.of(Duration.ofMillis(2), Duration.ofMillis(250));
    private static final long CLAIM_RETRY_MILLIS = 100;
    private static final int MAX_NAMED_STOPS = 10;
    private static final long WARNING_NANOS = TimeUnit.SECONDS.toNanos(10);

    private final FetchSubscription subscription;
    private final HostedMember group;
    private final ScheduledExecutorService timers;
    private final LongSupplier nanos;
    private final Heartbeat heartbeat;
    private final long handoverNanos;
    private final int maxUncommitted;
    private final GroupMember member;
    private final Map<Integer, SharedPartition> claimed = new TreeMap<>();

    /** The highest epoch of each partition that was released or fenced. The member's standing shows that a little later. */
    private final Map<Integer, Long> ended = new HashMap<>();

    /** Holds at most one event of the claims, and one of the polls. */
    private final Queue<Runnable> events = new ConcurrentLinkedQueue<>();

    private volatile Runnable wake = () -> {};
    private volatile Map<PartitionId, InProgress> inProgress = Map.of();
    private boolean isClaiming;
    private boolean isPolling;
    private boolean hasNewPartitions;
    private long pollNanos = POLLS.firstNanos();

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
        this.maxUncommitted = request.getMaxUncommitted() == 0 ? DEFAULT_UNCOMMITTED : request.getMaxUncommitted();
        this.member = group.member(() -> inProgress, () -> wake.run());
    }

    @Override
    public void open(Runnable wakeStream) {
        wake = wakeStream;
        member.start();
    }

    @Override
    public void close() {
        var unused = member.leave();
    }

    @Override
    public boolean update() {
        Standing standing = member.standing();
        group.checkTopic();
        Fault failure = standing.ended();
        if (failure != null) {
            throw failure.asException();
        }
        hasNewPartitions = false;
        for (Runnable event = events.poll(); event != null; event = events.poll()) {
            event.run();
        }
        Map<Integer, Duty> duties = new TreeMap<>();
        standing.duties().stream()
                .filter(duty -> group.isOfTopic(duty) && duty.epoch() > ended.getOrDefault(number(duty), 0L))
                .forEach(duty -> duties.put(number(duty), duty));
        for (SharedPartition each : List.copyOf(claimed.values())) {
            Duty duty = duties.get(number(each.duty()));
            if (duty != null && duty.isSameAs(each.duty())) {
                duties.remove(number(duty));
                direct(each, duty.revoked());
            } else {
                drop(each.duty());
            }
        }
        duties.values().stream().filter(Duty::revoked).forEach(this::release);
        claim(
                standing.member(),
                duties.values().stream().filter(duty -> !duty.revoked()).toList());
        pollCommits();
        return hasNewPartitions;
    }

    private static int number(Duty duty) {
        return duty.partition().partition();
    }

    private void direct(SharedPartition partition, boolean isRevoked) {
        if (isRevoked && !partition.isRevoked()) {
            subscription.remove(partition.reader());
            partition.revoke(nanos.getAsLong());
        } else if (!isRevoked && partition.isRevoked()) {
            partition.keep();
            read(partition);
        }
        if (partition.mayRelease(nanos.getAsLong(), handoverNanos)) {
            release(partition.duty());
        }
    }

    private void read(SharedPartition partition) {
        subscription.add(partition.reader());
        hasNewPartitions = true;
    }

    private void release(Duty duty) {
        drop(duty);
        member.released(List.of(duty));
    }

    private void fenced(Duty duty, long byEpoch) {
        drop(duty);
        member.fenced(duty, byEpoch);
    }

    private void drop(Duty duty) {
        ended.merge(number(duty), duty.epoch(), Math::max);
        SharedPartition gone = claimed.remove(number(duty));
        if (gone != null) {
            subscription.remove(gone.reader());
        }
    }

    private void post(Runnable event) {
        events.add(event);
        wake.run();
    }

    private void postAfter(long millis, Runnable event) {
        var unused = timers.schedule(() -> post(event), millis, TimeUnit.MILLISECONDS);
    }

    private void claim(ByteString memberId, List<Duty> duties) {
        if (duties.isEmpty()) {
            unclaimedSinceNanos = null;
        } else if (!isClaiming) {
            isClaiming = true;
            var unused = group.claim(memberId, duties)
                    .thenAccept(results -> post(() -> {
                        for (int i = 0; i < duties.size(); i++) {
                            onClaimed(duties.get(i), results.get(i));
                        }
                        postAfter(CLAIM_RETRY_MILLIS, () -> isClaiming = false);
                    }));
        }
    }

    /** The same update drops the partition again if it was revoked or lost meanwhile. */
    private void onClaimed(Duty duty, PositionResult result) {
        if (isOwned(duty, result)) {
            SharedPartition partition = new SharedPartition(
                    duty,
                    Progress.parse(result.getPosition(), result.getMetadata()).within(result.getLogEnd()));
            claimed.put(number(duty), partition);
            read(partition);
        } else {
            unclaimedSinceNanos = Objects.requireNonNullElse(unclaimedSinceNanos, nanos.getAsLong());
            unclaimedReason = "Cannot claim partition " + number(duty) + " yet: "
                    + result.getError().getMessage();
        }
    }

    /** Returns whether a result confirms the ownership. Drops a partition that has a newer owner. */
    private boolean isOwned(Duty duty, PositionResult result) {
        if (result.hasError()) {
            var unused = isFenced(duty, FaultCodec.decode(result.getError()));
            return false;
        }
        if (result.getOwnerEpoch() > duty.epoch()) {
            fenced(duty, result.getOwnerEpoch());
        }
        return result.getOwnerEpoch() == duty.epoch();
    }

    private boolean isFenced(Duty duty, Fault fault) {
        if (fault.code() == ErrorCode.FENCED) {
            fenced(duty, fault.detail() instanceof Fault.Owner owner ? owner.epoch() : duty.epoch());
        }
        return fault.code() == ErrorCode.FENCED;
    }

    /** Polls while any position is uncommitted: often if the stream waits for commits and they arrive, and otherwise rarely. */
    private void pollCommits() {
        if (isPolling) {
            return;
        }
        List<SharedPartition> open =
                claimed.values().stream().filter(SharedPartition::awaitsCommit).toList();
        long now = nanos.getAsLong();
        inProgress =
                open.stream().collect(Collectors.toMap(each -> each.duty().partition(), each -> each.inProgress(now)));
        if (open.isEmpty()) {
            return;
        }
        isPolling = true;
        var unused = group.positions(open.stream().map(SharedPartition::duty).toList())
                .thenAccept(results -> post(() -> onPolled(open, results)));
    }

    private void onPolled(List<SharedPartition> open, List<PositionResult> results) {
        boolean isWaiting = 2 * room() <= maxUncommitted || open.stream().anyMatch(SharedPartition::isRevoked);
        boolean hasAdvanced = false;
        for (int i = 0; i < open.size(); i++) {
            SharedPartition each = open.get(i);
            if (each.equals(claimed.get(number(each.duty()))) && isOwned(each.duty(), results.get(i))) {
                hasAdvanced |= each.committed(results.get(i).getPosition());
            }
        }
        pollNanos = isWaiting && hasAdvanced ? Math.max(POLLS.firstNanos(), pollNanos / 8) : POLLS.after(pollNanos);
        postAfter(TimeUnit.NANOSECONDS.toMillis(pollNanos), () -> isPolling = false);
    }

    /** Returns how many more records may be sent. */
    private int room() {
        return maxUncommitted
                - claimed.values().stream()
                        .mapToInt(SharedPartition::uncommitted)
                        .sum();
    }

    @Override
    public @Nullable SubscribeReply response(LongPredicate mayHold) {
        messages().limitTo(Math.min(room(), Math.max(1, maxUncommitted / RESPONSES_IN_FLIGHT)));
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
            Objects.requireNonNull(claimed.get(run.partition())).sent(run.end(), run.records(), now);
        }
        pollCommits();
        if (records == null) {
            addWarnings(response, now);
        }
        if (areStopsDue) {
            addStops(response, now);
        }
        return reply.with(response.setRemaining(subscription.remaining()));
    }

    private void addStops(SubscribeResponse.Builder response, long now) {
        List<String> reasons = claimed.values().stream()
                .map(SharedPartition::stopReason)
                .filter(Objects::nonNull)
                .limit(MAX_NAMED_STOPS)
                .toList();
        response.addAllWarnings(reasons);
        stopsDueNanos = reasons.isEmpty() ? null : Long.valueOf(now + WARNING_NANOS);
    }

    private void addWarnings(SubscribeResponse.Builder response, long now) {
        if (room() == 0) {
            response.addWarnings("The stream is paused, because " + maxUncommitted
                    + " records are not committed (max_uncommitted). Commit the positions of each response.");
        }
        claimed.values().stream()
                .filter(each -> each.isRevokedFor(now, WARNING_NANOS))
                .findFirst()
                .ifPresent(each -> response.addWarnings("Partition " + number(each.duty())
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
        return subscription.partitionCount() > 0 && room() > 0;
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
            SharedPartition partition = Objects.requireNonNull(claimed.get(reader.number()));
            return isFenced(partition.duty(), fault) || stopIfOutOfRange(partition, fault);
        });
    }

    private boolean stopIfOutOfRange(SharedPartition partition, Fault fault) {
        if (fault.code() != ErrorCode.OFFSET_OUT_OF_RANGE || FetchSubscription.isOldNews(partition.reader(), fault)) {
            return false;
        }
        subscription.remove(partition.reader());
        partition.stop(
                "Partition " + number(partition.duty()) + " is stopped until the group is reset: " + fault.message());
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
