package io.millrace.member;

import com.google.protobuf.ByteString;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.v1.FencedReason;
import io.millrace.v1.JoinRequest;
import io.millrace.v1.JoinResponse;
import io.millrace.v1.OwnedPartition;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Supplier;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A member of a group. It finds the coordinator, communicates with it, and publishes the result as a {@link GroupMemberStatus}.
 * One thread owns all state and never blocks, so it sends pings however long handlers take. If the coordinator fails,
 * the member keeps its partitions, continues, and searches for the new coordinator.
 */
public final class GroupMember implements PartitionOwnership.Coordinator {
    private static final Logger LOG = LoggerFactory.getLogger(GroupMember.class);
    private static final long FIRST_PING_NANOS = TimeUnit.SECONDS.toNanos(1);

    /** After this number of pings without a response, the member searches for another coordinator. */
    private static final int SILENT_PINGS = 2;

    /** Maximum number of consecutive redirects that the member follows without a pause. */
    private static final int MOVES_AT_ONCE = 3;

    /** Timeout of the first Hello, which may create the group and its positions. */
    private static final long JOIN_NANOS = TimeUnit.SECONDS.toNanos(5);

    private static final long LEAVE_NANOS = TimeUnit.SECONDS.toNanos(2);

    private static final JoinRequest LEAVE = JoinRequest.newBuilder()
            .setLeave(JoinRequest.Leave.getDefaultInstance())
            .build();

    private final CoordinatorLink coordinator;
    private final MemberSettings settings;
    private final Supplier<Map<PartitionId, InProgress>> inHand;
    private final Runnable onChange;
    private final LongSupplier sessionClock;
    private final LongSupplier machineNanos;
    private final RandomGenerator random;
    private final Executor thread;
    private final ScheduledExecutorService timers;
    private final CompletableFuture<Boolean> left = new CompletableFuture<>();
    private final CompletableFuture<?> stopped;
    private final CompletableFuture<Boolean> answered = new CompletableFuture<>();

    // Owned by the member's thread.
    private final AssignedPartitions partitions = new AssignedPartitions();
    private ByteString id;
    private CoordinatorLink.@Nullable Call stream;

    /** Counts the streams, so that messages of earlier ones can be ignored. */
    private int number;

    /** When the oldest pending request was sent; only valid while a response is pending. */
    private long askedNanos;

    /** The same time by the clock of sessions. */
    private long askedSessionNanos;

    private boolean isAsking;
    private boolean isWelcome;
    private long pingNanos = FIRST_PING_NANOS;
    private long pings;
    private int failures;
    private int moves;
    private boolean leaving;
    private @Nullable Fault ended;

    private volatile GroupMemberStatus status;
    private volatile long confirmedNanos;
    private volatile long sessionNanos;

    /**
     * @param inHand the records that handlers are processing, to explain to operators why a partition makes no progress
     * @param onChange called on the member's thread after the status has changed; must not block
     * @param thread runs one task at a time
     * @param timers determines when pings are sent
     * @param sessionClock the clock of these timers
     * @param machineNanos measures the response times
     */
    public GroupMember(
            CoordinatorLink coordinator,
            MemberSettings settings,
            Supplier<Map<PartitionId, InProgress>> inHand,
            Runnable onChange,
            Executor thread,
            ScheduledExecutorService timers,
            LongSupplier sessionClock,
            LongSupplier machineNanos,
            RandomGenerator random) {
        this.coordinator = coordinator;
        this.settings = settings;
        this.inHand = inHand;
        this.onChange = onChange;
        this.thread = thread;
        this.timers = timers;
        this.sessionClock = sessionClock;
        this.machineNanos = machineNanos;
        this.confirmedNanos = sessionClock.getAsLong();
        this.random = random;
        this.id = newId(random);
        this.status = new GroupMemberStatus(id, List.of(), null);
        this.stopped = left.thenAcceptAsync(this::stop, thread);
    }

    private static ByteString newId(RandomGenerator random) {
        byte[] id = new byte[16];
        random.nextBytes(id);
        return ByteString.copyFrom(id);
    }

    public void start() {
        thread.execute(() -> {
            connect();
            ping();
        });
    }

    /** Completes when a coordinator has accepted the member for the first time, or has refused it for good. */
    public CompletableFuture<?> answered() {
        return answered;
    }

    /** Returns the current state of the member. Any thread may call it. */
    public GroupMemberStatus status() {
        return status;
    }

    /** Returns the last time at which the session is known to have been alive. Any thread may call it. */
    public long confirmedNanos() {
        return confirmedNanos;
    }

    /** Returns the session timeout, once the member has partitions. Any thread may call it. */
    public long sessionNanos() {
        return sessionNanos;
    }

    /** Releases partitions that are finished, committed and not read any more. Any thread may call it. */
    @Override
    public void released(Collection<AssignedPartition> done) {
        thread.execute(() -> {
            List<OwnedPartition> ours = done.stream()
                    .filter(partitions::end)
                    .map(AssignedPartition::message)
                    .toList();
            if (!ours.isEmpty()) {
                say(JoinRequest.newBuilder()
                        .setReleased(JoinRequest.Released.newBuilder().addAllPartitions(ours))
                        .build());
                publish();
            }
        });
    }

    /**
     * Called when a claim, read or commit of the partition was rejected by a fence with this epoch. Any thread may call
     * it.
     */
    @Override
    public void fenced(AssignedPartition assigned, long byEpoch) {
        thread.execute(() -> {
            if (partitions.end(assigned)) {
                say(JoinRequest.newBuilder()
                        .setReleased(JoinRequest.Released.newBuilder().addFenced(assigned.message(byEpoch)))
                        .build());
                publish();
            }
        });
    }

    /**
     * Leaves the group, so that other members receive its partitions at once. The future completes with the
     * coordinator's confirmation, or after a short time without it.
     */
    public CompletableFuture<?> leave() {
        thread.execute(() -> {
            leaving = true;
            failures = 0;
            if (ended != null || !settings.leavesOnClose()) {
                left.complete(false);
            } else if (stream == null) {
                connect();
            } else {
                say(LEAVE);
            }
        });
        return left.completeOnTimeout(false, LEAVE_NANOS, TimeUnit.NANOSECONDS);
    }

    /** Completes after {@link #leave}, when the member needs its thread no more. */
    public CompletableFuture<?> stopped() {
        return stopped;
    }

    // ---- on the member's thread

    private void stop(boolean heard) {
        LOG.debug(
                "Left group {} ({})",
                settings.group(),
                heard
                        ? "the group coordinator confirmed the leave request"
                        : "the group coordinator has not confirmed it, so the session will time out");
        abandon("the member has left the group");
    }

    private void schedule(Runnable task, long nanos) {
        var _ = timers.schedule(() -> thread.execute(task), nanos, TimeUnit.NANOSECONDS);
    }

    private void connect() {
        if (left.isDone() || ended != null || stream != null) {
            return;
        }
        isAsking = false;
        int mine = ++number;
        isWelcome = false;
        try {
            stream = coordinator.open(
                    message -> thread.execute(() -> hear(mine, message)),
                    why -> thread.execute(() -> closed(mine, why)));
            ask(hello());
            if (leaving) {
                say(LEAVE);
            }
        } catch (FaultException e) {
            end(e.fault());
        }
    }

    private JoinRequest hello() {
        JoinRequest.Hello.Builder hello = JoinRequest.Hello.newBuilder()
                .setGroup(settings.group())
                .setMemberId(id)
                .setInstance(settings.instance())
                .setClientId(settings.clientId())
                .setRack(settings.rack())
                .addAllTopics(settings.topics())
                .setStart(settings.start())
                .setSessionTimeoutMillis(settings.sessionMillis())
                .setHandoverTimeoutMillis(settings.handoverMillis())
                .setByLag(settings.isByLag());
        partitions.all().forEach(each -> hello.addOwned(each.message()));
        return JoinRequest.newBuilder().setHello(hello).build();
    }

    private void say(JoinRequest message) {
        if (stream != null) {
            stream.send(message);
        }
    }

    private void ask(JoinRequest message) {
        if (!isAsking) {
            isAsking = true;
            askedNanos = machineNanos.getAsLong();
            askedSessionNanos = sessionClock.getAsLong();
        }
        say(message);
    }

    private void ping() {
        if (left.isDone()) {
            return;
        }
        long patience = Math.max(SILENT_PINGS * pingNanos, isWelcome ? 0 : JOIN_NANOS);
        if (stream != null && isAsking && machineNanos.getAsLong() - askedNanos > patience) {
            LOG.warn(
                    "Coordinator of group {} at {} is not responding; rediscovering the coordinator",
                    settings.group(),
                    coordinator);
            abandon("the request timed out");
            retry();
        } else if (stream != null && stream.isOutdated()) {
            // The coordinator removes a member whose stream has a certificate that is revoked or has expired.
            abandon("the certificate was renewed");
            connect();
        } else {
            ask(JoinRequest.newBuilder().setPing(report(++pings)).build());
        }
        schedule(this::ping, pingNanos);
    }

    private JoinRequest.Ping report(long count) {
        Map<PartitionId, InProgress> hands = inHand.get();
        JoinRequest.Ping.Builder ping = JoinRequest.Ping.newBuilder().setNumber(count);
        for (AssignedPartition each : partitions.all()) {
            InProgress hand = hands.get(each.partition());
            if (hand != null) {
                ping.addInHand(JoinRequest.InHand.newBuilder()
                        .setTopicId(each.topicId())
                        .setPartition(each.partition().partition())
                        .setRecords(hand.records())
                        .setOldestMillis(hand.oldestMillis())
                        .setParkedKeys(hand.parkedKeys()));
            }
        }
        return ping.build();
    }

    /** Cancels the stream and ignores its remaining messages. */
    private void abandon(String why) {
        number++;
        if (stream != null) {
            stream.cancel(why);
            stream = null;
        }
    }

    /** Connects to the next broker, after a pause. */
    private void retry() {
        moves = 0;
        schedule(this::connect, coordinator.failed(++failures));
    }

    private void hear(int from, JoinResponse message) {
        if (from != number) {
            return;
        }
        isAsking = false;
        switch (message.getMessageCase()) {
            case WELCOME -> welcome(message.getWelcome());
            case ASSIGN -> partitions.assign(parse(message.getAssign().getPartitionsList()));
            case REVOKE -> partitions.revoke(parse(message.getRevoke().getPartitionsList()));
            case FENCED -> fenced(message.getFenced());
            case MOVED -> moved(message.getMoved());
            case PONG -> {
                confirm();
                return;
            }
            case MESSAGE_NOT_SET -> {
                return;
            }
        }
        publish();
    }

    private static List<AssignedPartition> parse(List<OwnedPartition> owned) {
        return owned.stream().map(AssignedPartition::of).toList();
    }

    private void welcome(JoinResponse.Welcome welcome) {
        LOG.debug("Member {} joined group {} with coordinator {}", id, settings.group(), coordinator);
        isWelcome = true;
        failures = 0;
        moves = 0;
        pingNanos = TimeUnit.MILLISECONDS.toNanos(Math.max(1, welcome.getPingIntervalMillis()));
        sessionNanos = TimeUnit.MILLISECONDS.toNanos(welcome.getSessionTimeoutMillis());
        partitions.welcome(parse(welcome.getOwnedList()));
        publish(); // The confirmation must not apply to partitions that were lost.
        confirm();
        answered.complete(true);
    }

    private void confirm() {
        boolean wasDoubtful = sessionClock.getAsLong() - confirmedNanos > sessionNanos / 2;
        confirmedNanos = askedSessionNanos;
        if (wasDoubtful) {
            onChange.run();
        }
    }

    private void moved(JoinResponse.Moved moved) {
        abandon("the coordinator has moved");
        if (moved.hasLeader() && moves < MOVES_AT_ONCE) {
            moves++;
            coordinator.redirect(moved.getLeader());
            connect();
        } else {
            retry();
        }
    }

    private void fenced(JoinResponse.Fenced fenced) {
        LOG.warn("This member was fenced by group {}: {}", settings.group(), fenced.getMessage());
        abandon("fenced");
        partitions.clear();
        if (leaving) {
            left.complete(true);
        } else if (fenced.getReason() == FencedReason.SESSION_TIMED_OUT) {
            id = newId(random);
            connect();
        } else {
            end(Fault.of(ErrorCode.FENCED, "group/" + settings.group(), fenced.getMessage()));
        }
    }

    private void closed(int from, Fault why) {
        if (from != number) {
            return;
        }
        stream = null;
        number++;
        if (leaving && !why.code().isRetryable()) {
            left.complete(true);
        } else if (why.code().isRetryable() || why.code() == ErrorCode.CANCELLED || why.code() == ErrorCode.INTERNAL) {
            LOG.debug("Stream of group {} to coordinator {} closed: {}", settings.group(), coordinator, why);
            retry();
        } else {
            end(why);
        }
    }

    private void end(Fault why) {
        ended = why;
        if (leaving) {
            left.complete(false);
        }
        partitions.clear();
        publish();
        answered.complete(false);
    }

    private void publish() {
        GroupMemberStatus next = new GroupMemberStatus(id, partitions.all(), ended);
        if (!next.equals(status)) {
            status = next;
            onChange.run();
        }
    }
}
