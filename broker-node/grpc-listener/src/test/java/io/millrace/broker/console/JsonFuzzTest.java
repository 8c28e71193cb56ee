package io.millrace.broker.console;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.millrace.broker.rpc.transport.RandomRequests;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.testing.Seeds;
import io.millrace.v1.LoginRequest;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.SubscribeResponse;
import java.io.StringReader;
import java.util.List;
import java.util.SplittableRandom;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

/** Any text is either a request whose memory was measured, or a typed error. */
@Timeout(120)
final class JsonFuzzTest {
    private static final List<byte[]> WORDS = Stream.of(
                    "[", "{", "\"", "'", "/*", "null", "e999999999", "\\u12", "\\ud800", ",,", ";", "[[0]]", "{}")
            .map(word -> word.getBytes(UTF_8))
            .toList();

    /** For the classes that a first use loads. */
    private static final int SLACK_BYTES = 8 << 20;

    @Seeds(20)
    void acceptsEveryValidRequest(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        for (int i = 0; i < 50; i++) {
            Message request = RandomRequests.next(random);
            assertThat(read(request, JsonAnswers.print(request).toStringUtf8())).isEqualTo(request);
        }
    }

    @Seeds(20)
    void parsesOrRefusesMutatedRequests(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        int refused = 0;
        for (int i = 0; i < 200; i++) {
            Message request = RandomRequests.next(random);
            byte[] mutated = RandomRequests.mutate(JsonAnswers.print(request).toByteArray(), WORDS, random);
            try {
                read(request, new String(mutated, UTF_8));
            } catch (FaultException e) {
                assertThat(e.fault().code()).isEqualTo(ErrorCode.INVALID_REQUEST);
                assertThat(e.fault().message()).hasSizeLessThan(1_000);
                refused++;
            }
        }
        assertThat(refused).isBetween(1, 199);
    }

    @Test
    void refusesWhatIsExpensiveToParse() {
        Message login = LoginRequest.getDefaultInstance();
        Message publish = PublishRequest.getDefaultInstance();
        assertThatThrownBy(() -> read(login, "{\"user\":[" + "0,".repeat(2_000_000) + "0]}"))
                .hasMessageContaining("too many elements");
        assertThatThrownBy(() -> read(login, "{\"user\":" + "[".repeat(100_000)))
                .hasMessageContaining("is nested more than");
        assertThatThrownBy(() -> read(publish, "{\"sequence\":\"1e999999999\"}"))
                .hasMessageContaining("too long");
        assertThatThrownBy(() -> read(publish, "{\"sequence\":\"" + "7".repeat(4_000_000) + "\"}"))
                .hasMessageContaining("too long");
    }

    @Test
    void acceptsTheLenientSyntaxOfProtobufsParser() {
        assertThat(read(PublishRequest.getDefaultInstance(), "{topic: '1e9999', timeout_millis: 1e3 /* ms */}"))
                .isEqualTo(PublishRequest.newBuilder()
                        .setTopic("1e9999")
                        .setTimeoutMillis(1_000)
                        .build());
    }

    @Seeds(3)
    void largeByteFieldsArePrintedLikeSmallOnes(long seed) {
        SplittableRandom random = new SplittableRandom(seed);
        Supplier<ByteString> bytes = () -> {
            byte[] some = new byte[random.nextInt(200_000)];
            random.nextBytes(some);
            return ByteString.copyFrom(some);
        };
        SubscribeResponse.Builder response = SubscribeResponse.newBuilder();
        for (int i = 0; i < 3; i++) {
            response.addRecordsBuilder()
                    .setKey(bytes.get())
                    .setValue(bytes.get())
                    .addHeadersBuilder()
                    .setValue(bytes.get());
        }
        assertThat(JsonAnswers.printLarge(response.build())).isEqualTo(JsonAnswers.print(response));
    }

    private static Message read(Message type, String json) {
        long bytes = JsonRequests.measure(type, new StringReader(json), 32 << 20);
        long before = RandomRequests.allocatedBytes();
        try {
            return JsonRequests.parse(type, new StringReader(json));
        } finally {
            assertThat(RandomRequests.allocatedBytes() - before)
                    .isLessThan(2 * bytes + 20L * json.length() + SLACK_BYTES);
        }
    }
}
