package io.millrace.mirror.copy;

import io.millrace.broker.quota.Throttle;
import io.millrace.common.Threads;
import io.millrace.mirror.source.MirrorSource;
import io.millrace.mirror.source.SourceReader;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Semaphore;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** The thread that copies the partitions of one link that this broker leads. Thread safe. */
final class MirrorFetcher implements AutoCloseable {
    private static final Logger LOG = LoggerFactory.getLogger(MirrorFetcher.class);

    /** The precision of the pauses between attempts. */
    private static final Duration TICK = Duration.ofMillis(100);

    private static final Duration AFTER_BUG = Duration.ofSeconds(5);
    private static final long CLOSE_MILLIS = 5_000;

    private final String link;
    private final MirrorSource source;
    private final LinkCopy copy;
    private final Thread thread;
    private final AtomicReference<@Nullable List<PartitionCopy>> assigned = new AtomicReference<>();
    private final Semaphore closing = new Semaphore(0);
    private volatile @Nullable SourceReader reader;
    private volatile boolean isClosed;

    /** @param source is closed with the fetcher */
    MirrorFetcher(String link, MirrorSource source, Throttle throttle, LongSupplier nanos) {
        this.link = link;
        this.source = source;
        this.copy = new LinkCopy(source::reader, throttle, this::wakeUp, nanos);
        this.thread = Threads.daemon("broker-mirror-fetcher-" + link, this::run);
    }

    MirrorFetcher start() {
        thread.start();
        return this;
    }

    void assign(List<PartitionCopy> partitions) {
        assigned.set(partitions);
        wakeUp();
    }

    private void wakeUp() {
        SourceReader polled = reader;
        if (polled != null) {
            polled.wakeUp();
        }
    }

    private void run() {
        try {
            while (!isClosed) {
                step();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } finally {
            copy.close();
            source.close();
        }
    }

    private void step() throws InterruptedException {
        try {
            List<PartitionCopy> partitions = assigned.getAndSet(null);
            if (partitions != null) {
                copy.assign(partitions);
            }
            SourceReader polled = copy.step();
            reader = polled;
            if (polled == null) {
                pause(TICK);
            } else {
                polled.poll(TICK);
            }
        } catch (RuntimeException e) {
            LOG.error("Link {} failed to copy records; will retry", link, e);
            copy.close();
            pause(AFTER_BUG);
        }
    }

    private void pause(Duration time) throws InterruptedException {
        var _ = closing.tryAcquire(time.toMillis(), TimeUnit.MILLISECONDS);
    }

    @Override
    public void close() {
        isClosed = true;
        closing.release();
        wakeUp();
        Threads.join(thread, CLOSE_MILLIS);
    }
}
