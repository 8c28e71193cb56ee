package io.millrace.replication.ratis.recovery;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.storage.StorageException;
import io.millrace.storage.StorageException.Kind;
import io.millrace.testing.Seeds;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.SplittableRandom;
import org.apache.ratis.proto.RaftProtos.LogEntryProto;
import org.apache.ratis.proto.RaftProtos.StateMachineLogEntryProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class EntryEnvelopeTest {
    private static final EntryEnvelope GOLDEN = new EntryEnvelope(
            0x0102030405060708L, 9, true, 0x10203, 0xcafebabe, "body".getBytes(StandardCharsets.UTF_8));

    @Test
    void writesTheGoldenBytes() throws IOException {
        assertThat(HexFormat.of().formatHex(GOLDEN.encode())).isEqualTo(golden());
        assertSame(EntryEnvelope.decode(ByteBuffer.wrap(HexFormat.of().parseHex(golden()))), GOLDEN);
    }

    @Test
    void writesTheGoldenBytesOfAnInlinePayload() throws IOException {
        ByteBuffer payload = StandardCharsets.UTF_8.encode("123456789");
        EntryEnvelope envelope = new EntryEnvelope(GOLDEN.term(), 9, true, 9, 0xe3069283, GOLDEN.body());
        byte[] stored = HexFormat.of().parseHex(golden("entry-envelope-v5.hex"));
        LogEntryProto entry = LogEntryProto.newBuilder()
                .setStateMachineLogEntry(StateMachineLogEntryProto.newBuilder().setLogData(ByteString.copyFrom(stored)))
                .build();

        assertThat(envelope.encodeWith(List.of(payload.slice(0, 4), payload.slice(4, 5))))
                .isEqualTo(stored);
        assertThat(EntryEnvelope.isInline(entry)).isTrue();
        assertSame(EntryEnvelope.of(entry), envelope);
        assertThat(envelope.inlinePayload(entry)).isEqualTo(payload);
        envelope.checkInlinePayload(entry);
    }

    @Seeds(50)
    void anInlinePayloadIsStoredWithoutTheFirstByteOfAnEntry(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        byte[] values = {0x08, 0x09, (byte) 0xf4, (byte) 0xf5, 0, 'x'};
        byte[] payload = new byte[random.nextInt(1, 200)];
        for (int i = 0; i < payload.length; i++) {
            payload[i] = values[random.nextInt(values.length)];
        }

        LogEntryProto entry = SegmentBytes.proposal(1, 1, payload, true);

        EntryEnvelope envelope = EntryEnvelope.of(entry);
        assertThat(envelope.inlinePayload(entry)).isEqualTo(ByteBuffer.wrap(payload));
        ByteString data = entry.getStateMachineLogEntry().getLogData();
        assertThat(data.substring(EntryEnvelope.PREFIX_BYTES).toByteArray()).doesNotContain(RaftLogFile.TERM_TAG);
    }

    private static String golden() throws IOException {
        return golden("entry-envelope-v1.hex");
    }

    private static String golden(String name) throws IOException {
        try (InputStream in = EntryEnvelopeTest.class.getResourceAsStream(name)) {
            byte[] all = Objects.requireNonNull(in, "golden file").readAllBytes();
            return new String(all, StandardCharsets.US_ASCII).strip();
        }
    }

    private static void assertSame(EntryEnvelope actual, EntryEnvelope expected) {
        assertThat(actual).usingRecursiveComparison().isEqualTo(expected);
    }

    @Seeds(50)
    void readsWhatItWrote(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        byte[] body = new byte[random.nextInt(200)];
        random.nextBytes(body);
        boolean hasPayload = random.nextBoolean();
        EntryEnvelope envelope = new EntryEnvelope(
                random.nextLong(),
                random.nextLong(),
                hasPayload,
                hasPayload ? random.nextInt(Integer.MAX_VALUE) : 0,
                hasPayload ? random.nextInt() : 0,
                body);
        ByteBuffer bytes = ByteBuffer.allocate(EntryEnvelope.PREFIX_BYTES + body.length + 3);
        bytes.position(3).put(envelope.encode()).flip().position(3);

        assertSame(EntryEnvelope.decode(bytes), envelope);
        assertThat(bytes.position()).isEqualTo(3);
    }

    @Test
    void refusesWhatANewerVersionWrote() {
        assertRefused(Kind.NEWER_FORMAT, 0, 2);
        assertRefused(Kind.NEWER_FORMAT, 1, 5);
    }

    @Test
    void refusesWhatCannotBeAnEnvelope() {
        assertRefused(Kind.CORRUPT, 0, 0);
        assertRefused(Kind.CORRUPT, 1, 0); // a payload length without a payload
        assertRefused(Kind.CORRUPT, 1, 2); // inline without a payload
        assertRefused(Kind.CORRUPT, 1, 3); // an inline payload that is longer than the entry
        assertRefused(Kind.CORRUPT, 18, 0x80); // a negative payload length
        assertThatThrownBy(() -> EntryEnvelope.decode(ByteBuffer.wrap(GOLDEN.encode(), 0, 25)))
                .isInstanceOfSatisfying(
                        StorageException.class, e -> assertThat(e.kind()).isEqualTo(Kind.CORRUPT));
    }

    private static void assertRefused(Kind kind, int position, int value) {
        byte[] bytes = GOLDEN.encode();
        bytes[position] = (byte) value;
        assertThatThrownBy(() -> EntryEnvelope.decode(ByteBuffer.wrap(bytes)))
                .isInstanceOfSatisfying(
                        StorageException.class, e -> assertThat(e.kind()).isEqualTo(kind));
    }
}
