package io.millrace.protocol;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import java.util.ArrayDeque;
import java.util.Arrays;
import java.util.Deque;
import java.util.Iterator;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.IntFunction;

/**
 * A pool of the arrays that {@link OneCopy} reads messages into. Thread safe. Reuse is faster than allocation: the
 * system must find the memory of a new array of megabytes, and the JVM must clear it, which takes longer than to fill
 * the array.
 */
public final class MessageArrays implements IntFunction<byte[]> {
    /** The minimum length of a pooled array; smaller arrays are cheap to allocate. */
    static final int SMALLEST = 64 << 10;

    /** Array lengths are rounded up to a multiple of this. So an array also fits messages that are a little longer. */
    private static final int STEP = 256 << 10;

    private static final int MOST = 16;

    private final long mostBytes;
    private final ReentrantLock lock = new ReentrantLock();

    @GuardedBy("lock")
    private final Deque<byte[]> free = new ArrayDeque<>();

    @GuardedBy("lock")
    private long freeBytes;

    /** Creates the pool of a client, whose unused arrays take at most a sixteenth of the heap. */
    public MessageArrays() {
        this(Runtime.getRuntime().maxMemory() / 16);
    }

    /** @param mostBytes the limit of the unused arrays */
    public MessageArrays(long mostBytes) {
        this.mostBytes = mostBytes;
    }

    /**
     * Returns an array of at least this length. The garbage collector reclaims an array that the caller does not give
     * back.
     */
    @Override
    public byte[] apply(int length) {
        if (length < SMALLEST) {
            return new byte[length];
        }
        lock.lock();
        try {
            for (Iterator<byte[]> each = free.iterator(); each.hasNext(); ) {
                byte[] array = each.next();
                if (array.length >= length) {
                    each.remove();
                    freeBytes -= array.length;
                    return array;
                }
            }
            byte[] tooShort = free.poll(); // all pooled arrays are too short: discard one, or it stays forever
            freeBytes -= tooShort == null ? 0 : tooShort.length;
        } finally {
            lock.unlock();
        }
        return new byte[(int) Math.min(Integer.MAX_VALUE - 8, (length + (long) STEP - 1) / STEP * STEP)];
    }

    /**
     * Returns an array to the pool; the caller must not read it afterwards. Where assertions are enabled, this method
     * overwrites the array, so that a later read finds other bytes.
     */
    public void giveBack(byte[] array) {
        assert isOverwritten(array);
        lock.lock();
        try {
            if (array.length >= SMALLEST && free.size() < MOST && freeBytes + array.length <= mostBytes) {
                free.push(array);
                freeBytes += array.length;
            }
        } finally {
            lock.unlock();
        }
    }

    private static boolean isOverwritten(byte[] array) {
        Arrays.fill(array, (byte) 0xA5);
        return true;
    }

    /** Discards the pooled arrays, for times in which no large messages are expected. */
    public void clear() {
        lock.lock();
        try {
            free.clear();
            freeBytes = 0;
        } finally {
            lock.unlock();
        }
    }
}
