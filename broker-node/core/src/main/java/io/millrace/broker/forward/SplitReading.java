package io.millrace.broker.forward;

import com.google.common.primitives.Ints;
import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.v1.FetchRequest;
import io.millrace.v1.FetchResponse;
import io.millrace.v1.FetchResult;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * A fetch of partitions with several leaders, with a share for each leader. First all leaders return the records that
 * are available now, so a busy leader does not block reads from the others. If there are none, all leaders wait, and
 * the first with records ends the wait of all. {@code min_bytes} applies to each leader separately; in the first step
 * any byte is an answer. Thread safe.
 */
final class SplitReading implements Reading {
    private final FetchRequest request;
    private final int maxBytes;
    private final List<Share> shares;
    private final Object lock = new Object();
    private final AtomicBoolean isCut = new AtomicBoolean();

    @GuardedBy("lock")
    private List<Reading> open = List.of();

    /** Indexes of the readings in {@link #open} that are to be read next. */
    @GuardedBy("lock")
    private List<Integer> readable = new ArrayList<>();

    @GuardedBy("lock")
    private boolean isWaiting;

    @GuardedBy("lock")
    private boolean isAbandoned;

    private volatile @Nullable Runnable onReadable;
    private volatile boolean isResting;

    /** @param parts the request's parts that one broker leads; {@code begin} reads them there */
    record Share(List<Integer> parts, Function<FetchRequest, Reading> begin) {}

    SplitReading(FetchRequest request, int maxBytes, List<Share> shares) {
        this.request = request;
        this.maxBytes = maxBytes;
        this.shares = shares;
    }

    @Override
    public void start(Runnable whenReadable) {
        onReadable = whenReadable;
        AtomicInteger left = new AtomicInteger(shares.size());
        begin(0, false, index -> {
            ready(index);
            if (left.decrementAndGet() == 0) {
                whenReadable.run();
            }
        });
    }

    private void startWaiting() {
        AtomicBoolean isFirst = new AtomicBoolean(true);
        begin(request.getMaxWaitMillis(), true, index -> {
            ready(index);
            Runnable callback = onReadable;
            if (callback != null && isFirst.compareAndSet(true, false)) {
                callback.run();
            }
        });
        if (isCut.get()) {
            cutShort();
        }
    }

    private void ready(int index) {
        synchronized (lock) {
            readable.add(index);
        }
    }

    private void begin(int waitMillis, boolean waits, java.util.function.IntConsumer onShare) {
        List<Reading> begun = new ArrayList<>();
        for (Share share : shares) {
            FetchRequest.Builder part = request.toBuilder()
                    .clearParts()
                    .setMaxWaitMillis(waitMillis)
                    .setMaxBytes(Math.max(1, maxBytes / shares.size()));
            share.parts().forEach(index -> part.addParts(request.getParts(index)));
            begun.add(share.begin().apply(part.build()));
        }
        synchronized (lock) {
            if (isAbandoned) {
                return;
            }
            open = begun;
            readable = new ArrayList<>();
            isWaiting = waits;
        }
        for (int i = 0; i < begun.size(); i++) {
            int index = i;
            if (isResting && !waits) {
                begun.get(i).rest();
            }
            begun.get(i).start(() -> onShare.accept(index));
        }
    }

    @Override
    public CompletableFuture<@Nullable FetchResponse> read(int allowedBytes) {
        List<Integer> chosen;
        List<Reading> all;
        boolean isLast;
        synchronized (lock) {
            all = open;
            chosen = List.copyOf(readable);
            isLast = isWaiting || isCut.get() || request.getMaxWaitMillis() == 0;
        }
        for (int i = 0; i < all.size(); i++) {
            if (!chosen.contains(i)) {
                all.get(i).abandon();
            }
        }
        List<CompletableFuture<@Nullable FetchResponse>> answers =
                read(chosen.stream().map(all::get).toList(), allowedBytes);
        return CompletableFuture.allOf(answers.toArray(CompletableFuture[]::new))
                .exceptionallyCompose(failure -> CompletableFuture.failedFuture(
                        failure.getCause() instanceof TooLargeException first
                                ? new TooLargeException(Ints.saturatedCast((long) first.neededBytes() * shares.size()))
                                : failure))
                .thenApply(nothing -> answer(chosen, answers, isLast));
    }

    /** The answers that are ready take their sizes, and the other shares divide the remaining memory equally. */
    private static List<CompletableFuture<@Nullable FetchResponse>> read(List<Reading> chosen, int allowedBytes) {
        int[] ready = chosen.stream().mapToInt(Reading::remoteBytes).toArray();
        long others = Arrays.stream(ready).filter(bytes -> bytes == 0).count();
        long remaining = allowedBytes - Arrays.stream(ready).asLongStream().sum();
        int each = (int) Math.max(1, remaining / Math.max(1, others));
        List<CompletableFuture<@Nullable FetchResponse>> answers = new ArrayList<>();
        for (int i = 0; i < ready.length; i++) {
            answers.add(chosen.get(i).read(ready[i] == 0 ? each : ready[i]));
        }
        return answers;
    }

    private @Nullable FetchResponse answer(
            List<Integer> chosen, List<CompletableFuture<@Nullable FetchResponse>> answers, boolean isLast) {
        List<FetchResult> results = new ArrayList<>();
        boolean isSomething = isLast;
        for (int i = 0; i < chosen.size(); i++) {
            List<Integer> parts = shares.get(chosen.get(i)).parts();
            FetchResponse response = answers.get(i).join();
            for (FetchResult result : response == null ? List.<FetchResult>of() : response.getResultsList()) {
                results.add(
                        result.toBuilder().setPart(parts.get(result.getPart())).build());
                isSomething |= result.hasError() || !result.getBatches().isEmpty();
            }
        }
        if (!isSomething) {
            startWaiting();
            return null;
        }
        results.sort(Comparator.comparingInt(FetchResult::getPart));
        return FetchResponse.newBuilder().addAllResults(results).build();
    }

    @Override
    public boolean isRemote() {
        return now().stream().anyMatch(Reading::isRemote);
    }

    @Override
    public int remoteBytes() {
        return Ints.saturatedCast(now().stream().mapToLong(Reading::remoteBytes).sum());
    }

    @Override
    public long availableBytes() {
        return now().stream().mapToLong(Reading::availableBytes).sum();
    }

    @Override
    public void rest() {
        isResting = true;
        now().forEach(Reading::rest);
    }

    @Override
    public void cutShort() {
        isCut.set(true);
        now().forEach(Reading::cutShort);
    }

    @Override
    public void abandon() {
        synchronized (lock) {
            isAbandoned = true;
        }
        now().forEach(Reading::abandon);
    }

    private List<Reading> now() {
        synchronized (lock) {
            return open;
        }
    }
}
