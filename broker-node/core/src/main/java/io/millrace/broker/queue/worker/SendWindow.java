package io.millrace.broker.queue.worker;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Grant;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.quota.Tenant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.concurrent.Executor;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/**
 * Limits the deliveries that one connection or stream has not sent yet, and charges them to the broker's memory.
 * Thread safe.
 *
 * <p>The first {@link Admission#SMALL_BYTES} need no grant, so a client that reads small messages never waits for other
 * clients. Further deliveries need grants, which small ones share. A window takes no further grant while it has
 * {@link #MAX_BYTES}, so a client has at most one large message at a time.
 */
public final class SendWindow implements DeliveryWindow, AutoCloseable {
    public static final int MAX_BYTES = 2 << 20;

    /** The size of a grant that small deliveries share. */
    private static final int SHARED_BYTES = 64 << 10;

    private final Admission admission;
    private final Lane lane;
    private final Caller caller;
    private final Consumer<String> disconnect;
    private final Object lock = new Object();

    @GuardedBy("lock")
    private final Set<Block> blocks = new HashSet<>();

    /** Requests that wait for the part without a grant. */
    @GuardedBy("lock")
    private final Set<Part> small = new LinkedHashSet<>();

    /** Requests that wait until the window may take another grant. */
    @GuardedBy("lock")
    private final Set<Part> large = new LinkedHashSet<>();

    /** The block that has room for further deliveries. */
    @GuardedBy("lock")
    private @Nullable Block open;

    @GuardedBy("lock")
    private long freeBytes = Admission.SMALL_BYTES;

    /** The size of all blocks, including those that wait for their grants. */
    @GuardedBy("lock")
    private long blockBytes;

    @GuardedBy("lock")
    private boolean isClosed;

    /** One grant and its deliveries. Guarded by the window's lock. */
    private static final class Block {
        private final int bytes;
        private @Nullable Grant grant;
        private int used;
        private int parts;
        private boolean isAwaited;

        private Block(int bytes) {
            this.bytes = bytes;
        }
    }

    /** @param disconnect as for {@link Grant#awaitClient}; it must cause the window to be closed */
    public SendWindow(Admission admission, Caller caller, Consumer<String> disconnect) {
        this(admission, Lane.SOCKET, caller, disconnect);
    }

    /** Creates a window that is charged to another lane than {@link Lane#SOCKET}. */
    public SendWindow(Admission admission, Lane lane, Caller caller, Consumer<String> disconnect) {
        this.admission = admission;
        this.lane = lane;
        this.caller = caller;
        this.disconnect = disconnect;
    }

    @Override
    public Tenant tenant() {
        return admission.tenant(caller);
    }

    @Override
    public @Nullable Reservation tryReserve(int bytes) {
        synchronized (lock) {
            if (isClosed) {
                return null;
            }
            Part part = new Part(bytes, any -> {});
            if (bytes <= freeBytes) {
                takeFree(part);
                return part;
            }
            if (open == null || open.used + bytes > open.bytes) {
                int size = Math.max(bytes, SHARED_BYTES);
                Grant grant = blockBytes < MAX_BYTES ? admission.tryAdmit(caller, lane, size) : null;
                if (grant == null) {
                    return null;
                }
                open = newBlock(size);
                open.grant = grant;
            }
            part.join(open);
            return part;
        }
    }

    @GuardedBy("lock")
    private void takeFree(Part part) {
        freeBytes -= part.bytes;
        part.isFree = true;
    }

    @GuardedBy("lock")
    private Block newBlock(int bytes) {
        Block block = new Block(bytes);
        blocks.add(block);
        blockBytes += bytes;
        return block;
    }

    @Override
    public Reservation reserve(int bytes, Executor executor, Consumer<Reservation> reserved) {
        Part part = new Part(bytes, same -> executor.execute(() -> reserved.accept(same)));
        synchronized (lock) {
            (bytes <= Admission.SMALL_BYTES ? small : large).add(part);
        }
        serve();
        return part;
    }

    /** Serves the requests for which the window has room. Calls nothing under the lock. */
    private void serve() {
        for (Runnable next = nextServed(); next != null; next = nextServed()) {
            next.run();
        }
    }

    private @Nullable Runnable nextServed() {
        synchronized (lock) {
            if (isClosed) {
                return null;
            }
            if (!small.isEmpty() && small.iterator().next().bytes <= freeBytes) {
                Part part = small.iterator().next();
                small.remove(part);
                takeFree(part);
                return () -> part.reserved.accept(part);
            }
            if (!large.isEmpty() && blockBytes < MAX_BYTES) {
                Part part = large.iterator().next();
                large.remove(part);
                Block block = newBlock(part.bytes);
                part.join(block);
                return () -> admit(block, part);
            }
            return null;
        }
    }

    private void admit(Block block, Part part) {
        Grant requested = admission.admit(caller, lane, block.bytes, Runnable::run, grant -> {
            if (assign(block, grant)) {
                part.reserved.accept(part);
            }
        });
        var _ = assign(block, requested);
    }

    /** Gives a block its grant. False: the block was released meanwhile, and so is the grant now. */
    private boolean assign(Block block, Grant grant) {
        synchronized (lock) {
            if (blocks.contains(block)) {
                block.grant = grant;
                return true;
            }
        }
        grant.close();
        return false;
    }

    /** Releases all memory, and cancels all waits. To be called when the connection is closed. */
    @Override
    public void close() {
        List<Grant> grants = new ArrayList<>();
        synchronized (lock) {
            isClosed = true;
            for (Block block : blocks) {
                if (block.grant != null) {
                    grants.add(block.grant);
                }
            }
            blocks.clear();
            small.clear();
            large.clear();
        }
        grants.forEach(Grant::close);
    }

    /** The memory of one delivery. Guarded by the window's lock. */
    private final class Part implements Reservation {
        private final int bytes;
        private final Consumer<Reservation> reserved;
        private @Nullable Block block;
        private boolean isFree;

        private Part(int bytes, Consumer<Reservation> reserved) {
            this.bytes = bytes;
            this.reserved = reserved;
        }

        private void join(Block shared) {
            block = shared;
            shared.used += bytes;
            shared.parts++;
        }

        @Override
        public void awaitClient() {
            Grant grant;
            synchronized (lock) {
                if (block == null || block.isAwaited) {
                    return;
                }
                block.isAwaited = true;
                grant = block.grant;
                if (open == block) {
                    open = null; // later deliveries would count as overdue too early
                }
            }
            if (grant != null) {
                grant.awaitClient(disconnect);
            }
        }

        @Override
        public void close() {
            Grant released = null;
            boolean isAwaited;
            synchronized (lock) {
                if (isFree) {
                    freeBytes += bytes;
                } else if (block == null) {
                    (bytes <= Admission.SMALL_BYTES ? small : large).remove(this);
                } else if (--block.parts == 0 && blocks.remove(block)) {
                    blockBytes -= block.bytes;
                    released = block.grant;
                    open = open == block ? null : open;
                }
                isFree = false;
                block = null;
                isAwaited = !small.isEmpty() || !large.isEmpty();
            }
            if (released != null) {
                released.close();
            }
            if (isAwaited) {
                serve();
            }
        }
    }
}
