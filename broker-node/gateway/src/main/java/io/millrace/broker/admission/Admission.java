package io.millrace.broker.admission;

import io.millrace.broker.access.Caller;
import io.millrace.broker.config.MemoryBudget;
import io.millrace.broker.metadata.quota.QuotaEntity;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.broker.quota.QuotaManager;
import io.millrace.broker.quota.Tenant;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import java.time.Duration;
import java.util.EnumMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Grants the memory for requests, responses and deliveries of all protocols. Thread safe.
 *
 * <ul>
 *   <li>Each {@link Lane} has a limit. A request for which there is too little memory waits, and holds no thread. A
 *       front-end waits for one grant per connection or stream, and reads no further meanwhile.
 *   <li>Small, medium and large requests wait in separate lines. Within a line users take turns; without logins,
 *       addresses do.
 *   <li>Small requests never wait for another client's network. Larger memory that does is reclaimed when others need
 *       it: see {@link Upload} and {@link Grant#awaitClient}.
 *   <li>No caller may wait for a grant while it holds another one of the same lane, unless that one is released
 *       without its help.
 *   <li>Before it takes memory for records, a client waits for the quotas of its {@link #tenant}.
 * </ul>
 */
public final class Admission {
    private static final Logger LOG = LoggerFactory.getLogger(Admission.class);

    /** The maximum size of a small request or response. A connection may hold one in each direction without a grant. */
    public static final int SMALL_BYTES = 32 << 10;

    /** The maximum size of a request before the login. It must hold a JWT with 200 groups. */
    public static final int LOGIN_BYTES = 24 << 10;

    /** The interval in which {@link #tick} is called. */
    public static final Duration TICK = Duration.ofMillis(100);

    private static final Duration AWAIT_TIMEOUT = Duration.ofSeconds(10);

    /** The lanes that shrink while the heap is nearly full. They are on the heap, and no cache keeps their memory. */
    private static final Set<Lane> SHRINKING = Set.of(Lane.APPEND, Lane.FORWARD, Lane.PARSED, Lane.STREAM);

    private final Map<Lane, Account> accounts = new EnumMap<>(Lane.class);
    private final LongAdder disconnects = new LongAdder();
    private final QuotaManager quotas;
    private final MemoryBudget.Lanes sizes;
    private final HeapPressure pressure = new HeapPressure();

    /** Creates an admission without quotas. */
    public Admission(long bytesInFlight, long queueBytes, Duration stallTime) {
        this(bytesInFlight, queueBytes, stallTime, QuotaManager.NONE);
    }

    /**
     * The first two parameters are those of {@link MemoryBudget.Lanes}.
     *
     * @param stallTime for which a client may keep memory that others wait for
     */
    public Admission(long bytesInFlight, long queueBytes, Duration stallTime, QuotaManager quotas) {
        this.quotas = quotas;
        this.sizes = new MemoryBudget.Lanes(bytesInFlight, queueBytes);
        // Only these two lanes take turns: a holder of another one may have to wait for them.
        HugeGrants shared = new HugeGrants();
        for (Lane lane : Lane.values()) {
            long limit = switch (lane) {
                case RECEIVE, APPEND, FORWARD, FORWARD_READ, READ -> sizes.fullBytes();
                case PARSED, FORWARD_RECEIVE -> sizes.halfBytes();
                case QUEUE_READ, SOCKET -> sizes.queueLaneBytes();
                case SESSION -> sizes.fetchSessionBytes();
                case STREAM -> sizes.streamBytes();
            };
            accounts.put(
                    lane,
                    new Account(
                            Math.max(1, limit),
                            stallTime,
                            lane == Lane.APPEND || lane == Lane.READ ? shared : new HugeGrants(),
                            SHRINKING.contains(lane) ? pressure::isHigh : () -> false));
        }
    }

    public MemoryBudget.Lanes sizes() {
        return sizes;
    }

    public HeapPressure pressure() {
        return pressure;
    }

    /** Returns the quotas of a caller. */
    public Tenant tenant(Caller caller) {
        return new Tenant(quotas, QuotaEntity.ofUser(caller.user()), QuotaEntity.of(caller.namespace()));
    }

    /**
     * Grants memory at once, on this thread, or later, when it is the request's turn. A request that is larger than
     * the lane is granted when no other one of its size class holds memory.
     *
     * @param executor runs a later grant. {@code Runnable::run} means the thread that releases memory: {@code granted}
     *     must then be short
     * @param granted gets the grant; if a later call throws, the memory is released
     * @return the same grant. Closing it cancels the wait; {@code granted} may still run if it was due already
     */
    public Grant admit(Caller caller, Lane lane, long bytes, Executor executor, Consumer<Grant> granted) {
        return account(lane).admit(key(caller), bytes, executor, granted);
    }

    /**
     * As {@link #admit}, for a read that can use any amount. It gets {@code bytes} while memory is plentiful, and less
     * otherwise, down to {@link #SMALL_BYTES}. So it never waits for slow clients. {@link Grant#bytes} has the result.
     */
    public Grant admitUpTo(Caller caller, Lane lane, long bytes, Executor executor, Consumer<Grant> granted) {
        Grant spare = bytes > SMALL_BYTES ? account(lane).trySpare(key(caller), SMALL_BYTES + 1, bytes) : null;
        if (spare == null) {
            return admit(caller, lane, Math.min(bytes, SMALL_BYTES), executor, granted);
        }
        granted.accept(spare);
        return spare;
    }

    /** Blocks until memory is granted, or fails with OVERLOADED after ten seconds. */
    public Grant await(Caller caller, Lane lane, long bytes, LongSupplier nanos) {
        CompletableFuture<Grant> granted = new CompletableFuture<>();
        Grant grant = admit(caller, lane, bytes, Runnable::run, granted::complete);
        try {
            return Waiting.await(granted, "", nanos.getAsLong() + AWAIT_TIMEOUT.toNanos(), nanos);
        } catch (FaultException e) {
            grant.close();
            throw Faults.failed(
                    ErrorCode.OVERLOADED,
                    "",
                    "The broker has no memory for the request now (limits.bytes-in-flight). Try again.",
                    e);
        }
    }

    /** Grants memory if {@link #admit} would do so at once; null otherwise. */
    public @Nullable Grant tryAdmit(Caller caller, Lane lane, long bytes) {
        return account(lane).tryAdmit(key(caller), bytes);
    }

    /** Grants memory for optional work such as a cache, only while memory is plentiful; null otherwise. */
    public @Nullable Grant trySpare(Caller caller, Lane lane, long bytes) {
        return account(lane).trySpare(key(caller), bytes, bytes);
    }

    /**
     * Begins to receive a request in the lane {@link Lane#RECEIVE}. Nothing is charged yet.
     *
     * @param disconnect as for {@link Grant#awaitClient}; it must cause the upload to be closed
     */
    public Upload receive(Caller caller, long announcedBytes, Consumer<String> disconnect) {
        return receive(caller, Lane.RECEIVE, announcedBytes, disconnect);
    }

    /** Begins to receive a request in another lane. */
    public Upload receive(Caller caller, Lane lane, long announcedBytes, Consumer<String> disconnect) {
        Grant grant = new Grant(account(lane), key(caller), Size.of(announcedBytes));
        return new Upload(grant, announcedBytes, disconnect);
    }

    /**
     * Resumes throttled clients, and disconnects those that have kept memory for too long. To be called with a delay of
     * {@link #TICK}.
     */
    public void tick() {
        quotas.tick();
        for (Account account : accounts.values()) {
            for (Runnable disconnect : account.tick()) {
                disconnects.increment();
                try {
                    disconnect.run();
                } catch (RuntimeException e) {
                    LOG.warn("Failed to disconnect a slow client", e);
                }
            }
        }
    }

    private static String key(Caller caller) {
        return caller.user().isEmpty() ? caller.address() : caller.user();
    }

    public long usedBytes(Lane lane) {
        return account(lane).usedBytes();
    }

    public long limitBytes(Lane lane) {
        return account(lane).limitBytes();
    }

    public int waiting(Lane lane) {
        return account(lane).waiting();
    }

    /** Returns how many slow clients were disconnected. */
    public long disconnects() {
        return disconnects.sum();
    }

    private Account account(Lane lane) {
        return Objects.requireNonNull(accounts.get(lane));
    }
}
