package io.millrace.broker.admission;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.Executor;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The memory of one lane. A size class may use the lane except for the reserves of the other classes. A class that
 * holds nothing admits one grant of any size, so the lane exceeds its limit by at most one grant of each class.
 *
 * <p>The thread that releases memory may be a shard's writer. It only passes each grant to the executor of the waiting
 * request. One thread at a time does so, and therefore a grant that is released at once admits the next request without
 * a deeper stack. Thread safe.
 */
final class Account {
    private static final Logger LOG = LoggerFactory.getLogger(Account.class);

    private final long limitBytes;
    private final HugeGrants huge;
    private final BooleanSupplier isShrunk;
    private final Share small;
    private final Share medium;
    private final Share large;
    private final Share[] shares;

    @GuardedBy("this")
    private final StallDetector stalls;

    /** Waits that have ended, and whose requests were not notified yet. */
    @GuardedBy("this")
    private final Deque<Due> due = new ArrayDeque<>();

    @GuardedBy("this")
    private boolean isNotifying;

    /** @param bytes to add to the grant; {@link #RESUME} for an upload, which is charged later */
    record Wait(long bytes, Executor executor, Consumer<Grant> granted) {
        static final long RESUME = -1;
    }

    private record Due(Wait ended, Grant grant) {}

    /** The part of one size class. Guarded by the account. */
    private static final class Share {
        /** The part of the lane that other classes may not use. */
        private final long reserve;

        private final Line line = new Line();
        private long used;

        /** The upload that may overdraw the lane until its request is complete. */
        private @Nullable Grant overdraft;

        private Share(long reserve) {
            this.reserve = reserve;
        }
    }

    /** @param isShrunk whether medium and large grants are limited to a fraction of their reserves now */
    Account(long limitBytes, Duration stallTime, HugeGrants huge, BooleanSupplier isShrunk) {
        this.isShrunk = isShrunk;
        this.huge = huge;
        this.limitBytes = limitBytes;
        this.stalls = new StallDetector(stallTime);
        this.small = new Share(limitBytes / 8);
        this.medium = new Share(limitBytes / 4);
        this.large = new Share(limitBytes / 4);
        this.shares = new Share[] {small, medium, large};
    }

    Grant admit(String caller, long bytes, Executor executor, Consumer<Grant> granted) {
        Grant grant = new Grant(this, caller, Size.of(bytes));
        synchronized (this) {
            if (!isFree(grant, grant.size, bytes)) {
                grant.wait = new Wait(bytes, executor, granted);
                share(grant.size).line.add(grant);
                return grant;
            }
            charge(grant, grant.size, bytes);
        }
        granted.accept(grant);
        return grant;
    }

    synchronized @Nullable Grant tryAdmit(String caller, long bytes) {
        Grant grant = new Grant(this, caller, Size.of(bytes));
        return isFree(grant, grant.size, bytes) ? charged(grant, bytes) : null;
    }

    /**
     * Grants optional memory, between {@code least} and {@code most} bytes. It takes at most half of what is free, and
     * counts as large, so it never displaces small and medium grants.
     */
    synchronized @Nullable Grant trySpare(String caller, long least, long most) {
        long bytes = Math.min(most, room(Size.LARGE) / 2);
        return bytes >= least && share(Size.LARGE).line.size() == 0
                ? charged(new Grant(this, caller, Size.LARGE), bytes)
                : null;
    }

    boolean resize(Grant grant, long total, boolean isForced) {
        synchronized (this) {
            if (grant.isClosed || grant.wait != null) {
                return false;
            }
            long before = grant.bytes;
            Size old = grant.size;
            Size size = Size.of(total);
            if (total <= before && size != Size.SMALL) {
                size = old;
            }
            charge(grant, old, 0);
            if (total > before && !isForced && !isFree(grant, size, total)) {
                charge(grant, old, before);
                return false;
            }
            charge(grant, size, total);
            if (isHuge(before) && !isHuge(total)) {
                huge.leave(grant);
            }
            serve();
        }
        notifyDue();
        return true;
    }

    void awaitClient(Grant grant, Consumer<String> disconnect) {
        synchronized (this) {
            if (grant.bytes > Admission.SMALL_BYTES) {
                stalls.sending(grant, disconnect);
                return;
            }
        }
        close(grant);
    }

    /** Records the state of an upload. */
    void receiving(Grant grant, long expected, long arrived, Consumer<String> disconnect) {
        synchronized (this) {
            if (grant.isClosed) {
                return;
            }
            Size size = Size.of(expected);
            if (arrived < grant.bytes || size != grant.size) {
                leave(grant);
                if (grant.wait != null) {
                    share(size).line.add(grant);
                }
            }
            // The first bytes are free, so that clients that only begin requests cannot fill the lane.
            charge(grant, size, arrived > Admission.SMALL_BYTES ? arrived : 0);
            if (grant.bytes > 0 && arrived < expected) {
                stalls.receiving(grant, disconnect);
            } else {
                stalls.forget(grant);
                if (grant.wait != null) {
                    endWait(grant, grant.wait);
                }
            }
            serve();
        }
        notifyDue();
    }

    synchronized boolean mayContinue(Grant grant, Executor executor, Runnable resume) {
        Share share = share(grant.size);
        if (grant.wait == null) {
            if (grant.bytes == 0 || share.overdraft == grant || room(grant.size) > 0) {
                return true;
            }
            if (share.overdraft == null) {
                share.overdraft = grant;
                return true;
            }
        }
        grant.wait = new Wait(Wait.RESUME, executor, same -> resume.run());
        share.line.add(grant);
        return false;
    }

    void close(Grant grant) {
        synchronized (this) {
            if (grant.isClosed) {
                return;
            }
            grant.isClosed = true;
            if (isHuge(grant.bytes)) {
                huge.leave(grant);
            }
            leave(grant);
            grant.wait = null;
            charge(grant, grant.size, 0);
            serve();
        }
        notifyDue();
    }

    /** Advances the time by one tick, and returns the disconnections that are due. */
    List<Runnable> tick() {
        List<Runnable> disconnects;
        synchronized (this) {
            serve(); // another lane may have released a huge grant
            Grant first = large.line.first();
            if (first == null
                    || first.wait == null
                    || !isHuge(first.wait.bytes())
                    || !fits(Size.LARGE, first.wait.bytes())) {
                huge.withdraw(this);
            }
            disconnects = stalls.tick(grant -> share(grant.size).line.size() > 0 || huge.isAwaited(grant));
        }
        notifyDue();
        return disconnects;
    }

    @GuardedBy("this")
    private void leave(Grant grant) {
        Share share = share(grant.size);
        share.line.remove(grant);
        if (share.overdraft == grant) {
            share.overdraft = null;
        }
        stalls.forget(grant);
    }

    private Grant charged(Grant grant, long bytes) {
        charge(grant, grant.size, bytes);
        return grant;
    }

    private void charge(Grant grant, Size size, long total) {
        share(grant.size).used -= grant.bytes;
        grant.size = size;
        grant.bytes = total;
        share(size).used += total;
    }

    /** Whether a new request passes without a wait. */
    private boolean isFree(Grant grant, Size size, long bytes) {
        return share(size).line.size() == 0 && passes(grant, size, bytes);
    }

    /** If this returns true, the caller must charge the bytes. */
    private boolean passes(Grant grant, Size size, long bytes) {
        return fits(size, bytes) && (!isHuge(bytes) || huge.tryEnter(grant));
    }

    private boolean isHuge(long bytes) {
        return bytes > Math.max(limitBytes, HugeGrants.MIN_BYTES);
    }

    private boolean fits(Size size, long bytes) {
        return share(size).used == 0 || bytes <= room(size);
    }

    private long room(Size size) {
        Share own = share(size);
        if (size != Size.SMALL && isShrunk.getAsBoolean()) {
            return own.reserve / HeapPressure.DIVISOR - own.used;
        }
        long available = limitBytes;
        for (Share other : shares) {
            if (other != own) {
                available -= Math.max(other.used, other.reserve);
            }
        }
        return Math.max(available, own.reserve) - own.used;
    }

    /** Ends the waits for which there is memory now. */
    @GuardedBy("this")
    private void serve() {
        for (Share share : shares) {
            for (Grant first = share.line.first(); first != null && first.wait != null; first = share.line.first()) {
                Wait wait = first.wait;
                if (wait.bytes() != Wait.RESUME) {
                    if (!passes(first, first.size, wait.bytes())) {
                        break;
                    }
                    charge(first, first.size, wait.bytes());
                } else if (room(first.size) <= 0) {
                    if (share.overdraft != null) {
                        break;
                    }
                    share.overdraft = first;
                }
                endWait(first, wait);
            }
        }
    }

    @GuardedBy("this")
    private void endWait(Grant grant, Wait wait) {
        share(grant.size).line.served(grant);
        grant.wait = null;
        stalls.restart(grant);
        due.add(new Due(wait, grant));
    }

    private void notifyDue() {
        for (Due next = nextDue(false); next != null; next = nextDue(true)) {
            Due request = next;
            try {
                request.ended().executor().execute(() -> run(request));
            } catch (RuntimeException | Error e) {
                LOG.debug("Failed to resume a request that was waiting for memory: its executor rejected the task", e);
                request.grant().close();
            }
        }
    }

    /** @param isOurs whether this thread is the one that notifies */
    private synchronized @Nullable Due nextDue(boolean isOurs) {
        if (isNotifying && !isOurs) {
            return null;
        }
        Due next = due.poll();
        isNotifying = next != null;
        return next;
    }

    /** Catches everything, since other requests wait for this thread. */
    private static void run(Due next) {
        try {
            next.ended().granted().accept(next.grant());
        } catch (RuntimeException | Error e) {
            LOG.error("A request failed after it was granted memory; the memory is released", e);
            next.grant().close();
        }
    }

    private Share share(Size size) {
        return switch (size) {
            case SMALL -> small;
            case MEDIUM -> medium;
            case LARGE -> large;
        };
    }

    synchronized long bytes(Grant grant) {
        return grant.bytes;
    }

    synchronized long usedBytes() {
        return Arrays.stream(shares).mapToLong(share -> share.used).sum();
    }

    synchronized int waiting() {
        return Arrays.stream(shares).mapToInt(share -> share.line.size()).sum();
    }

    long limitBytes() {
        return limitBytes;
    }
}
