package io.millrace.broker.rpc.transport;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.testing.Seeds;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.SubscribeRequest;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collections;
import java.util.HexFormat;
import java.util.List;
import java.util.SplittableRandom;
import java.util.stream.Stream;
import java.util.zip.GZIPOutputStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Any bytes are either a request whose memory was measured, or a typed error. */
@Timeout(120)
final class ProtobufFuzzTest {
    /** The largest length, a negative one, the start of a group, and an overlong number. */
    private static final List<byte[]> WORDS = Stream.of("0affffffff07", "12ffffffff0f", "0b", "ffffffffffffffffffffff")
            .map(HexFormat.of()::parseHex)
            .toList();

    /** For the classes that a first use loads. */
    private static final int SLACK_BYTES = 4 << 20;

    private static RequestRules rules(Message request) {
        return new RequestRules(request.getDefaultInstanceForType(), true, 4 << 20, 64 << 20);
    }

    @Seeds(20)
    void acceptsEveryValidRequest(long seed) throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        for (int i = 0; i < 50; i++) {
            Message request = RandomRequests.next(random);
            boolean isCompressed = random.nextBoolean();
            byte[] wire = isCompressed ? gzip(request.toByteArray()) : request.toByteArray();
            assertThat(read(rules(request), wire, isCompressed).toByteString()).isEqualTo(request.toByteString());
        }
    }

    @Seeds(20)
    void parsesOrRefusesMutatedRequests(long seed) throws IOException {
        SplittableRandom random = new SplittableRandom(seed);
        int refused = 0;
        for (int i = 0; i < 200; i++) {
            Message request = RandomRequests.next(random);
            byte[] plain = request.toByteArray();
            int form = random.nextInt(3);
            byte[] mutated = RandomRequests.mutate(form == 2 ? gzip(plain) : plain, WORDS, random);
            try {
                read(rules(request), form == 1 ? gzip(mutated) : mutated, form > 0);
            } catch (FaultException e) {
                assertThat(e.fault().code()).isEqualTo(ErrorCode.INVALID_REQUEST);
                refused++;
            }
        }
        assertThat(refused).isBetween(1, 199);
    }

    @Test
    void refusesLongListsWithoutBuildingThem() {
        byte[] records = "\u0012\0".repeat(2_000_000).getBytes(StandardCharsets.ISO_8859_1);
        byte[] unknown = "x\0".repeat(2_000_000).getBytes(StandardCharsets.ISO_8859_1);
        SubscribeRequest packed = SubscribeRequest.newBuilder()
                .addAllPartitions(Collections.nCopies(ParsedSize.MAX_ELEMENTS + 1, 0))
                .build();
        byte[] numbers = packed.toByteArray();
        RequestRules publish = rules(PublishRequest.getDefaultInstance());

        long before = RandomRequests.allocatedBytes();
        assertThatThrownBy(() -> read(publish, records, false)).hasMessageContaining("too many elements");
        assertThatThrownBy(() -> read(publish, unknown, false)).hasMessageContaining("too many elements");
        assertThatThrownBy(() -> read(rules(packed), numbers, false)).hasMessageContaining("partitions has more than");
        assertThat(RandomRequests.allocatedBytes() - before).isLessThan(4L * SLACK_BYTES);
    }

    private static Message read(RequestRules rules, byte[] wire, boolean isCompressed) {
        RequestRules.Measure measure = rules.measure(Unpooled.wrappedBuffer(wire), isCompressed);
        long before = RandomRequests.allocatedBytes();
        byte[] array = new byte[measure.length()];
        rules.copy(Unpooled.wrappedBuffer(wire), isCompressed, array, array.length);
        Message request = rules.parse(ByteString.copyFrom(array));
        assertThat(RandomRequests.allocatedBytes() - before).isLessThan(2 * measure.heapBytes() + SLACK_BYTES);
        return request;
    }

    private static byte[] gzip(byte[] plain) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (GZIPOutputStream gzip = new GZIPOutputStream(bytes)) {
            gzip.write(plain);
        }
        return bytes.toByteArray();
    }
}
