package io.millrace.bench;

import io.millrace.client.cluster.Backoff;
import io.millrace.client.lanes.Item;
import io.millrace.client.lanes.Lanes;
import io.millrace.client.lanes.Retries;
import io.millrace.client.lanes.Track;
import io.millrace.member.Progress;
import java.nio.ByteBuffer;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import org.jspecify.annotations.Nullable;
import org.openjdk.jmh.annotations.Benchmark;
import org.openjdk.jmh.annotations.BenchmarkMode;
import org.openjdk.jmh.annotations.Mode;
import org.openjdk.jmh.annotations.OperationsPerInvocation;
import org.openjdk.jmh.annotations.OutputTimeUnit;
import org.openjdk.jmh.annotations.Scope;
import org.openjdk.jmh.annotations.State;

/** What it costs to hand records out by key, one at a time for each. */
@State(Scope.Thread)
@BenchmarkMode(Mode.AverageTime)
@OutputTimeUnit(TimeUnit.NANOSECONDS)
public class LanesBenchmark {
    private static final int RECORDS = 1_000;
    private static final int KEYS = 100;

    private final Lanes<String> lanes =
            new Lanes<>(new Retries(5, new Backoff(1_000_000, 1_000_000_000)), new Random(1));
    private final Track<String> track = lanes.open(Progress.at(0));
    private long offset;

    @Benchmark
    @OperationsPerInvocation(RECORDS)
    public long dispatch() {
        for (int i = 0; i < RECORDS; i++) {
            byte[] key = ByteBuffer.allocate(4).putInt(i % KEYS).array();
            lanes.take(track, offset++, key, "record", 100);
        }
        for (@Nullable Item<String> item = lanes.next(0); item != null; item = lanes.next(0)) {
            lanes.finished(item);
        }
        return offset;
    }
}
