package io.millrace.replication.checkpoint;

import io.millrace.storage.AppliedMark;
import io.millrace.storage.Checksums;
import io.millrace.storage.LogPosition;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.SplittableRandom;
import org.apache.ratis.server.RaftServerConfigKeys.Read;

/** A checkpoint in memory, and a way to it that a test disturbs. */
final class MemorySource implements CheckpointSource {
    static final int SHARD = 3;

    /** Called before each call; may throw. */
    @FunctionalInterface
    interface Disturbance {
        void before(int call) throws IOException;
    }

    final Map<String, byte[]> files = new LinkedHashMap<>();
    String source = "b1-11";
    AppliedMark mark = new AppliedMark(4, 100, new LogPosition(1, 64));
    Disturbance disturbance = call -> {};
    /** What becomes of bytes on their way. */
    java.util.function.Consumer<ByteBuffer> damage = bytes -> {};

    int calls;
    long bytesRead;

    /** The number of reads in flight whenever one was awaited. */
    final List<Integer> inFlight = new ArrayList<>();

    private int requests;

    /** Files of such sizes that chunks are whole, broken, missing and one byte long. */
    static MemorySource random(long seed) {
        MemorySource made = new MemorySource();
        SplittableRandom random = new SplittableRandom(seed);
        made.put("index/CURRENT", 16, random);
        made.put("index/000007.sst", 70_000, random);
        made.put("log/0000000000.seg", 2 * CheckpointFile.CHUNK_BYTES, random);
        made.put("log/0000000001.seg", CheckpointFile.CHUNK_BYTES + 1, random);
        made.put("log/0000000002.seg", 0, random);
        return made;
    }

    MemorySource put(String name, int bytes, SplittableRandom random) {
        byte[] content = new byte[bytes];
        random.nextBytes(content);
        files.put(name, content);
        return this;
    }

    byte[] bytes(String name) {
        byte[] found = files.get(name);
        if (found == null) {
            throw new IllegalArgumentException(name);
        }
        return found;
    }

    private void call() throws IOException {
        disturbance.before(++calls);
    }

    @Override
    public CheckpointManifest manifest() throws IOException {
        call();
        List<CheckpointFile> all = new ArrayList<>();
        files.forEach((name, bytes) -> all.add(new CheckpointFile(name, bytes.length)));
        return new CheckpointManifest(SHARD, source, mark, all);
    }

    @Override
    public int[] checksums(CheckpointFile file) throws IOException {
        call();
        int[] sums = new int[file.chunks()];
        for (int i = 0; i < sums.length; i++) {
            sums[i] = Checksums.crc32c(
                    ByteBuffer.wrap(bytes(file.name()), (int) CheckpointFile.chunkStart(i), file.chunkBytes(i)));
        }
        return sums;
    }

    @Override
    public int window() {
        return 3;
    }

    @Override
    public Read request(CheckpointFile file, long offset, int length) {
        requests++;
        return target -> {
            inFlight.add(requests - inFlight.size());
            read(file, offset, target);
        };
    }

    private void read(CheckpointFile file, long offset, ByteBuffer target) throws IOException {
        call();
        int start = target.position();
        bytesRead += target.remaining();
        target.put(bytes(file.name()), (int) offset, target.remaining());
        damage.accept(target.slice(start, target.position() - start));
    }
}
