package io.millrace.replication.state.reassignment;

import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Message;
import com.google.protobuf.Parser;
import io.millrace.internal.v1.ImportStep;
import io.millrace.internal.v1.ReassignedSet;
import io.millrace.protocol.UnknownFields;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.UnknownEntryException;
import io.millrace.replication.state.queue.FirstLeases;
import io.millrace.replication.state.queue.QueueChangeCodec;
import io.millrace.replication.state.reassignment.ReassignmentCommand.Import;
import io.millrace.replication.state.row.Slots;
import io.millrace.replication.state.row.StateRange;
import io.millrace.replication.state.tier.BlockMessages;
import io.millrace.storage.index.AppendTimes;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.UUID;
import java.util.zip.CRC32C;

/** Decodes the payloads of {@link ReassignmentCommand}s. An invalid one is an {@link UnknownEntryException}. */
public final class ReassignmentPayloads {
    private ReassignmentPayloads() {}

    /** @param bytes the first {@link Import#stepLength} bytes of the payload */
    public static ImportStep step(Import command, ByteBuffer bytes) {
        ImportStep step = parse(ImportStep.parser(), bytes);
        check(step.getPrepare());
        for (ImportStep.Row row : step.getRowsList()) {
            var _ = StateRange.of(row.getRange());
        }
        long batches = 0;
        for (ImportStep.Log log : step.getLogsList()) {
            for (ImportStep.Batches extent : log.getExtentsList()) {
                if (!AppendTimes.isValid(extent.getEarlierAppendsList())) {
                    throw new UnknownEntryException("the import has invalid append times");
                }
                if (extent.hasLocation()) {
                    var _ = BlockMessages.decode(extent.getLocation());
                } else {
                    batches += extent.getLength();
                }
            }
        }
        if (batches != command.batchesLength() || step.getMaxRows() <= 0) {
            throw new UnknownEntryException("the import does not match its header");
        }
        return step;
    }

    public static ReassignedSet set(ByteBuffer bytes) {
        ReassignedSet set = parse(ReassignedSet.parser(), bytes);
        check(set);
        return set;
    }

    public static PartitionId id(ReassignedSet.Member member) {
        return new PartitionId(new UUID(member.getTopicHigh(), member.getTopicLow()), member.getNumber());
    }

    public static ReassignedSet.Member member(PartitionId id, long replacements) {
        return ReassignedSet.Member.newBuilder()
                .setTopicHigh(id.topic().getMostSignificantBits())
                .setTopicLow(id.topic().getLeastSignificantBits())
                .setNumber(id.number())
                .setReplacements(replacements)
                .build();
    }

    public static ImportStep.Leases leases(UUID queue, FirstLeases first) {
        return ImportStep.Leases.newBuilder()
                .setQueueHigh(queue.getMostSignificantBits())
                .setQueueLow(queue.getLeastSignificantBits())
                .setFirst(QueueChangeCodec.first(first))
                .build();
    }

    /** Returns the first leases of a partition, by queue. */
    public static Map<UUID, FirstLeases> leases(ImportStep.Log log) {
        Map<UUID, FirstLeases> leases = new HashMap<>();
        for (ImportStep.Leases one : log.getLeasesList()) {
            leases.put(new UUID(one.getQueueHigh(), one.getQueueLow()), QueueChangeCodec.first(one.getFirst()));
        }
        return leases;
    }

    public static int checksum(byte[] payload) {
        CRC32C crc = new CRC32C();
        crc.update(payload);
        return (int) crc.getValue();
    }

    private static void check(ReassignedSet set) {
        if (set.getSlotsList().stream().anyMatch(slot -> slot < 0 || slot >= Slots.COUNT)
                || set.getPartitionsList().stream().anyMatch(member -> member.getNumber() < 0)) {
            throw new UnknownEntryException("the reassignment names an invalid partition or slot");
        }
    }

    private static <M extends Message> M parse(Parser<M> parser, ByteBuffer in) {
        byte[] bytes = new byte[in.remaining()];
        in.get(bytes);
        try {
            UnknownFields.Parsed<M> parsed = UnknownFields.parse(parser, bytes);
            if (parsed.unknown() != null) {
                throw new UnknownEntryException("unknown fields in " + parsed.unknown());
            }
            return parsed.message();
        } catch (InvalidProtocolBufferException e) {
            throw new UnknownEntryException("invalid payload of a reassignment: " + e.getMessage(), e);
        }
    }
}
