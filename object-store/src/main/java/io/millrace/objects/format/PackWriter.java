package io.millrace.objects.format;

import com.google.protobuf.ByteString;
import io.millrace.backup.v1.PackIndex;
import java.nio.ByteBuffer;
import java.util.HashSet;
import java.util.Set;

/** Builds one pack in memory. Not thread-safe. */
public final class PackWriter {
    /** A pack is closed when it has this size, so it can be larger by one block. */
    public static final int TARGET_BYTES = 32 << 20;

    /** The size at which a block is closed. A single larger extent is a block of its own. */
    public static final int BLOCK_BYTES = 4 << 20;

    private final int targetBytes;
    private final PackIndex.Builder index = PackIndex.newBuilder();
    private final Set<ByteString> topics = new HashSet<>();
    private ByteBuffer bytes = ByteBuffer.allocate(64 << 10);
    private int indexBytes;

    public PackWriter() {
        this(TARGET_BYTES);
    }

    public PackWriter(int targetBytes) {
        this.targetBytes = targetBytes;
        bytes.putInt(Packs.MAGIC).putInt(Repository.FORMAT);
    }

    /**
     * Copies the remaining bytes of {@code batches}, and leaves its position unchanged.
     *
     * @param block describes the batches
     * @return the block with its position, length and checksum
     */
    public PackIndex.Block add(String topicName, PackIndex.Block.Builder block, ByteBuffer batches) {
        PackIndex.Block added = block.setPosition(bytes.position())
                .setLength(batches.remaining())
                .setCrc32C(Packs.checksum(batches))
                .build();
        if (topics.add(added.getTopicId())) {
            PackIndex.Topic topic = PackIndex.Topic.newBuilder()
                    .setId(added.getTopicId())
                    .setName(topicName)
                    .build();
            index.addTopics(topic);
            indexBytes += topic.getSerializedSize();
        }
        index.addBlocks(added);
        indexBytes += added.getSerializedSize();
        reserve(batches.remaining());
        bytes.put(batches.duplicate());
        return added;
    }

    public boolean isEmpty() {
        return index.getBlocksCount() == 0;
    }

    public boolean isFull() {
        return size() >= targetBytes;
    }

    /** Returns about the size that the pack would have. */
    public int size() {
        return bytes.position() + indexBytes;
    }

    /** Returns the pack, which shares the memory of this writer. It is valid until the next block is added. */
    public ByteBuffer finish() {
        byte[] encoded = index.build().toByteArray();
        reserve(encoded.length + Packs.TRAILER_BYTES);
        return bytes.duplicate()
                .put(encoded)
                .putInt(encoded.length)
                .putInt(Packs.checksum(ByteBuffer.wrap(encoded)))
                .putInt(Packs.MAGIC)
                .flip();
    }

    private void reserve(int more) {
        if (bytes.remaining() < more) {
            int needed = bytes.position() + more;
            int full = targetBytes + BLOCK_BYTES;
            int capacity = 4L * needed >= targetBytes ? Math.max(needed, full) : 4 * needed;
            bytes = ByteBuffer.allocate(capacity).put(bytes.flip());
        }
    }
}
