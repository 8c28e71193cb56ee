package io.millrace.replication.ratis;

import io.millrace.storage.Extent;
import io.millrace.storage.FrameLog;
import io.millrace.storage.LentBytes;
import io.millrace.storage.LogPosition;
import io.millrace.storage.StorageException;
import io.millrace.storage.StorageException.Kind;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.CompletableFuture;
import java.util.function.Consumer;
import java.util.zip.CRC32C;
import org.jspecify.annotations.Nullable;

/**
 * A shard log in one file, as simple as can be: an append writes to the file at once, a flush forces it, opening scans it. Every call is
 * told to an observer, which may throw.
 */
public final class FileShardLog implements FrameLog, AutoCloseable {
    private static final int HEADER_BYTES = 24;

    private final FileChannel channel;
    private final Consumer<String> observer;
    private final TreeMap<Long, Frame> frames = new TreeMap<>();
    private long lastIndex = -1;
    private int end;
    private int unflushedBytes;
    private int maxUnflushedBytes;
    private int flushes;

    /** Whether {@link #lend} succeeds. */
    volatile boolean isInMemory;

    /** Each flush waits for this future. */
    volatile CompletableFuture<Void> flushesAfter = CompletableFuture.completedFuture(null);

    FileShardLog(Path file, Consumer<String> observer) throws IOException {
        this.observer = observer;
        channel = FileChannel.open(file, StandardOpenOption.CREATE, StandardOpenOption.READ, StandardOpenOption.WRITE);
        scan();
    }

    public static FileShardLog open(Path file) {
        try {
            return new FileShardLog(file, call -> {});
        } catch (IOException e) {
            throw new StorageException(Kind.IO, "open", e);
        }
    }

    private void scan() throws IOException {
        ByteBuffer all = ByteBuffer.allocate((int) channel.size());
        channel.read(all, 0);
        all.flip();
        while (all.remaining() >= HEADER_BYTES) {
            int start = all.position();
            long term = all.getLong();
            long index = all.getLong();
            int length = all.getInt();
            int crc = all.getInt();
            if (length < 0 || length > all.remaining() || crc(all.slice(all.position(), length)) != crc) {
                all.position(start);
                break;
            }
            all.position(all.position() + length);
            put(term, index, crc, start, length);
        }
        end = all.position();
        channel.truncate(end);
    }

    private Frame put(long term, long index, int crc, int start, int length) {
        Extent extent = new Extent(0, start + HEADER_BYTES, length);
        Frame frame = new Frame(term, index, extent, crc, new LogPosition(0, start + HEADER_BYTES + length));
        frames.tailMap(index, true).clear();
        frames.put(index, frame);
        lastIndex = index;
        return frame;
    }

    private static int crc(ByteBuffer bytes) {
        CRC32C crc = new CRC32C();
        crc.update(bytes);
        return (int) crc.getValue();
    }

    @Override
    public synchronized Extent append(long term, long raftIndex, int payloadCrc, List<ByteBuffer> payload) {
        observer.accept("append " + raftIndex);
        if (raftIndex <= lastIndex) {
            throw new IllegalArgumentException(raftIndex + " after " + lastIndex);
        }
        int length = payload.stream().mapToInt(ByteBuffer::remaining).sum();
        ByteBuffer out = ByteBuffer.allocate(HEADER_BYTES + length);
        out.putLong(term).putLong(raftIndex).putInt(length).putInt(payloadCrc);
        payload.forEach(each -> out.put(each.duplicate()));
        try {
            channel.write(out.flip(), end);
        } catch (IOException e) {
            throw new StorageException(Kind.IO, "append", e);
        }
        Frame frame = put(term, raftIndex, payloadCrc, end, length);
        end = frame.end().position();
        unflushedBytes += length;
        maxUnflushedBytes = Math.max(maxUnflushedBytes, unflushedBytes);
        return frame.payload();
    }

    @Override
    public void flush() {
        observer.accept("flush");
        flushesAfter.join();
        synchronized (this) {
            unflushedBytes = 0;
            flushes++;
        }
        try {
            channel.force(true);
        } catch (IOException e) {
            throw new StorageException(Kind.IO, "flush", e);
        }
    }

    @Override
    public synchronized void forget(long raftIndex) {
        observer.accept("forget " + raftIndex);
        frames.tailMap(raftIndex, true).clear();
        lastIndex = Math.min(lastIndex, raftIndex - 1);
    }

    @Override
    public synchronized @Nullable Frame find(long term, long raftIndex) {
        Frame frame = frames.get(raftIndex);
        return frame == null || frame.term() != term ? null : frame;
    }

    @Override
    public synchronized void applied(long raftIndex) {
        frames.headMap(raftIndex, true).clear();
    }

    @Override
    public void read(Extent extent, int offset, ByteBuffer target) {
        try {
            channel.read(target, extent.position() + offset);
        } catch (IOException e) {
            throw new StorageException(Kind.IO, "read", e);
        }
    }

    @Override
    public synchronized LogPosition end() {
        return new LogPosition(0, end);
    }

    @Override
    public boolean damaged() {
        return false;
    }

    @Override
    public void readStored(Extent extent, int offset, ByteBuffer target) {
        read(extent, offset, target);
    }

    @Override
    public @Nullable LentBytes lend(Extent extent) {
        if (!isInMemory) {
            return null;
        }
        ByteBuffer bytes = ByteBuffer.allocate(extent.length());
        read(extent, 0, bytes);
        return new LentBytes(List.of(bytes.flip()), () -> {});
    }

    @Override
    public void close() {
        try {
            channel.close();
        } catch (IOException e) {
            throw new StorageException(Kind.IO, "close", e);
        }
    }

    synchronized int flushes() {
        return flushes;
    }

    synchronized int maxUnflushedBytes() {
        return maxUnflushedBytes;
    }

    synchronized Map<Long, Frame> frames() {
        return Map.copyOf(frames);
    }
}
