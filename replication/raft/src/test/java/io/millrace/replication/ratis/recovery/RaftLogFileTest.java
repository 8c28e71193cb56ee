package io.millrace.replication.ratis.recovery;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.replication.ratis.recovery.RaftLogFile.Damage;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.junit.jupiter.api.Test;

/** Distinguishes a torn flush of inline payloads from damage. */
class RaftLogFileTest {
    private static final int SECTOR = 512;
    private static final int DURABLE = 3;

    /** Each payload contains a record that looks like the entry of a later flush. */
    private static List<LogEntryProto> entries(int count) {
        List<LogEntryProto> entries = new ArrayList<>();
        for (int index = 0; index < count; index++) {
            byte[] payload = new byte[230];
            Arrays.fill(payload, (byte) 'x');
            byte[] record = SegmentBytes.of(SegmentBytes.proposal(1, index + 17, new byte[0], false));
            System.arraycopy(record, 0, payload, 150, record.length);
            entries.add(SegmentBytes.proposal(1, index, payload, true));
        }
        return entries;
    }

    private static RaftLogFile parse(byte[] bytes) {
        return RaftLogFile.parse(new RaftLogFile.Name(Path.of("log_inprogress_0"), 0, -1), bytes);
    }

    @Test
    void noSubsetOfTheSectorsOfAFlushIsDamage() {
        List<LogEntryProto> entries = entries(DURABLE + RaftLogRecovery.MAX_FLUSH_ENTRIES);
        int start = SegmentBytes.file(entries.subList(0, DURABLE)).length;
        byte[] whole = SegmentBytes.file(entries);
        int first = start / SECTOR;
        int sectors = (whole.length - 1) / SECTOR + 1 - first;
        assertThat(sectors).isBetween(9, 12);

        for (int lost = 0; lost < 1 << sectors; lost++) {
            byte[] torn = Arrays.copyOf(whole, (first + sectors + 1) * SECTOR);
            for (int sector = 0; sector < sectors; sector++) {
                if ((lost >> sector & 1) == 1) {
                    int at = (first + sector) * SECTOR;
                    Arrays.fill(torn, Math.max(start, at), at + SECTOR, (byte) 0);
                }
            }

            RaftLogFile file = parse(torn);

            assertThat(file.damage()).as("without the sectors %x", lost).isNotEqualTo(Damage.DAMAGED);
            assertThat(file.entries()).hasSizeGreaterThanOrEqualTo(DURABLE);
        }
    }

    @Test
    void aBlankSectorBeforeALaterFlushIsDamage() {
        List<LogEntryProto> entries = entries(DURABLE + RaftLogRecovery.MAX_FLUSH_ENTRIES + 1);
        int start = SegmentBytes.file(entries.subList(0, DURABLE)).length;
        byte[] bytes = SegmentBytes.file(entries);

        Arrays.fill(bytes, start, (start / SECTOR + 1) * SECTOR, (byte) 0);

        assertThat(parse(bytes).damage()).isEqualTo(Damage.DAMAGED);
    }

    @Test
    void zerosInARecordDoNotMakeDamageLookLikeATornFlush() {
        byte[] zeros = new byte[4 * SECTOR];
        LogEntryProto damaged = SegmentBytes.proposal(1, 0, zeros, true);
        byte[] bytes = SegmentBytes.file(List.of(damaged, SegmentBytes.proposal(1, 1, zeros, true)));

        bytes[SECTOR / 4] ^= 1;

        assertThat(parse(bytes).damage()).isEqualTo(Damage.DAMAGED);
        assertThat(EntryEnvelope.of(damaged).inlinePayload(damaged)).isEqualTo(ByteBuffer.wrap(zeros));
    }

    @Test
    void aFlippedBitBeforeTheLastEntryIsDamage() {
        List<LogEntryProto> entries = entries(DURABLE + 2);
        int from = SegmentBytes.file(entries.subList(0, DURABLE)).length;
        int to = SegmentBytes.file(entries.subList(0, DURABLE + 1)).length;
        byte[] whole = Arrays.copyOf(SegmentBytes.file(entries), 8 * SECTOR);

        for (int bit = 8 * from; bit < 8 * to; bit++) {
            byte[] bytes = whole.clone();
            bytes[bit / 8] ^= (byte) (1 << (bit % 8));

            assertThat(parse(bytes).damage()).as("bit %d", bit).isEqualTo(Damage.DAMAGED);
        }
    }
}
