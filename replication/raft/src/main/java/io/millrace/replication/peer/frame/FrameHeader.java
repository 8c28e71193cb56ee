package io.millrace.replication.peer.frame;

import io.millrace.replication.peer.payload.PayloadId;
import io.millrace.replication.peer.payload.ShardLeader;
import io.netty.buffer.ByteBuf;
import java.util.zip.CRC32C;

/**
 * The first 44 bytes of a frame, the same for all kinds. Fields that a kind does not use are 0. Big endian: kind (1
 * byte, then 3 zero bytes), payload length (4), request (8), shard (4), CRC-32C of the payload (4), term (8), Raft
 * index (8), CRC-32C of the preceding 40 bytes (4). The payload follows.
 *
 * @param length of the payload in bytes
 * @param request number of a pull on its connection; the answer has the same number. In a ping: the sender's wall
 *     clock, or 0
 * @param term in a ping: the sender's steady clock, or 0
 * @param raftIndex in a ping: its {@link #intervalMillis}
 */
public record FrameHeader(FrameKind kind, int length, long request, int shard, int crc, long term, long raftIndex) {
    public static final int BYTES = 44;
    private static final int COVERED = 40;

    public static FrameHeader push(PayloadId id, int length, int crc) {
        return new FrameHeader(FrameKind.PUSH, length, 0, id.shard(), crc, id.term(), id.raftIndex());
    }

    /** @param crc of the payload according to its Raft entry, or 0 */
    public static FrameHeader pull(long request, PayloadId id, int crc) {
        return new FrameHeader(FrameKind.PULL, 0, request, id.shard(), crc, id.term(), id.raftIndex());
    }

    /** Returns the header of an answer to this pull, with a payload. */
    public FrameHeader pulled(int payloadLength, int payloadCrc) {
        return new FrameHeader(FrameKind.PULLED, payloadLength, request, shard, payloadCrc, term, raftIndex);
    }

    /** Returns the header of an answer to this pull: there is no such payload. */
    public FrameHeader none() {
        return new FrameHeader(FrameKind.NONE, 0, request, shard, 0, term, raftIndex);
    }

    public static FrameHeader leader(ShardLeader leader) {
        return new FrameHeader(FrameKind.LEADER, 0, 0, leader.shard(), 0, leader.term(), 0);
    }

    public static FrameHeader ping(int intervalMillis) {
        return new FrameHeader(FrameKind.PING, 0, 0, 0, 0, 0, intervalMillis);
    }

    /** Returns the interval at which the sender of a ping sends the next ones, or 0. */
    public long intervalMillis() {
        return raftIndex;
    }

    /** Returns a ping with the sender's clocks; in other pings the fields are 0. */
    public static FrameHeader time(long wallMillis, long steadyMillis) {
        return new FrameHeader(FrameKind.PING, 0, wallMillis, 0, 0, steadyMillis, 0);
    }

    public static FrameHeader full() {
        return new FrameHeader(FrameKind.FULL, 0, 0, 0, 0, 0, 0);
    }

    public PayloadId id() {
        return new PayloadId(shard, term, raftIndex);
    }

    public void write(ByteBuf out) {
        int start = out.writerIndex();
        out.writeInt(kind.code() << 24);
        out.writeInt(length);
        out.writeLong(request);
        out.writeInt(shard);
        out.writeInt(crc);
        out.writeLong(term);
        out.writeLong(raftIndex);
        out.writeInt(crcOf(out, start));
    }

    /** Reads a header from {@code in}, which has {@link #BYTES} readable. */
    static FrameHeader read(ByteBuf in, int maxPayload) throws WireException {
        int expected = crcOf(in, in.readerIndex());
        int first = in.readInt();
        FrameHeader header = new FrameHeader(
                kindOf(first), in.readInt(), in.readLong(), in.readInt(), in.readInt(), in.readLong(), in.readLong());
        if (in.readInt() != expected) {
            throw new WireException("CRC mismatch in a frame header");
        }
        int most = header.kind.carriesPayload() ? maxPayload : 0;
        if (header.length < 0 || header.length > most) {
            throw new WireException(
                    header.kind + " frame of " + header.length + " bytes exceeds the maximum of " + most);
        }
        return header;
    }

    private static FrameKind kindOf(int first) throws WireException {
        FrameKind kind = FrameKind.of(first >>> 24);
        if (kind == null || (first & 0xffffff) != 0) {
            throw new WireException("unknown frame type " + Integer.toHexString(first));
        }
        return kind;
    }

    private static int crcOf(ByteBuf buffer, int start) {
        CRC32C crc = new CRC32C();
        crc.update(buffer.nioBuffer(start, COVERED));
        return (int) crc.getValue();
    }
}
