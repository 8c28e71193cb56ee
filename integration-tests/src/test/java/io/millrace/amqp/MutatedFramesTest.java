package io.millrace.amqp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;
import static org.assertj.core.api.Assertions.assertThat;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.impl.Frame;
import com.rabbitmq.client.impl.Method;
import com.sun.management.ThreadMXBean;
import io.millrace.amqp.state.RoutingKeys;
import io.millrace.amqp.wire.AmqpException;
import io.millrace.amqp.wire.AmqpFrame.OfBody;
import io.millrace.amqp.wire.AmqpFrame.OfHeader;
import io.millrace.amqp.wire.AmqpFrame.OfMethod;
import io.millrace.amqp.wire.AmqpFrameReader;
import io.millrace.amqp.wire.ClientMethod;
import io.millrace.amqp.wire.Properties;
import io.millrace.amqp.wire.SaslCredentials;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.testing.FullStage;
import io.millrace.testing.Seeds;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.math.BigDecimal;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.AfterAll;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Mutations of a valid conversation get an error of the protocol or a closed connection, in bounded time and memory. */
@Timeout(60)
@FullStage
final class MutatedFramesTest {
    private static final ThreadMXBean THREADS = (ThreadMXBean) ManagementFactory.getThreadMXBean();
    private static final int[] EXTREMES = {0, 1, -1, 0xFF, 0xFFFF, 131_064, Integer.MAX_VALUE, Integer.MIN_VALUE};
    private static final Map<String, Object> TABLE = Map.of(
            "CC", List.of("q", "r"),
            "nested", Map.of("list", List.of(1, 2L, 2.5, true, new BigDecimal("1.5"), new byte[3], List.of())));

    private static final MemoryMetrics MEMORY = new MemoryMetrics();

    private static TestBroker broker;

    @BeforeAll
    static void start(@TempDir Path directory) throws IOException {
        broker = TestBroker.startWithAmqp(directory, MEMORY.setting());
    }

    @AfterAll
    static void noMemoryRemains() {
        try {
            MEMORY.awaitNone();
        } finally {
            broker.close();
        }
    }

    @Seeds(50)
    void theParsersReturnFramesOrTypedErrors(long seed) throws IOException {
        Random random = new Random(seed);
        List<Frame> valid = conversation();
        assertThat(parse(mutated(valid, random, 0), random)).isTrue();
        int refused = 0;
        for (int i = 0; i < 200; i++) {
            byte[] bytes = mutated(valid, random, 1 + random.nextInt(4));
            long before = THREADS.getCurrentThreadAllocatedBytes();
            refused += parse(bytes, random) ? 0 : 1;
            assertThat(THREADS.getCurrentThreadAllocatedBytes() - before).isLessThan(4 << 20);
        }
        assertThat(refused).isPositive();
    }

    /** Passes the bytes to all parsers, in random pieces. Returns false after an error of the protocol. */
    private static boolean parse(byte[] bytes, Random random) {
        AmqpFrameReader reader = new AmqpFrameReader(131_072);
        ByteBuf in = Unpooled.wrappedBuffer(bytes).writerIndex(0);
        try {
            while (in.writerIndex() < bytes.length) {
                in.writerIndex(Math.min(bytes.length, in.writerIndex() + 1 + random.nextInt(100)));
                for (var frame = reader.next(in); frame != null; frame = reader.next(in)) {
                    if (frame instanceof OfHeader header) {
                        var _ = RoutingKeys.of(
                                "",
                                Properties.readPublished(header.properties()).headers());
                        Properties.read(Properties.edited(header.properties(), Map.of("a", 1), Set.of("CC"), false));
                    } else if (frame instanceof OfMethod called
                            && called.method() instanceof ClientMethod.StartOk begun) {
                        var _ = SaslCredentials.of(begun.mechanism(), begun.response());
                    } else if (frame instanceof OfBody body) {
                        assertThat(body.bytes().readableBytes()).isLessThanOrEqualTo(bytes.length);
                    }
                }
            }
            return true;
        } catch (AmqpException e) {
            return false;
        }
    }

    @Seeds(100)
    void theBrokerAnswersWithAnErrorOfTheProtocolOrCloses(long seed) throws IOException {
        Random random = new Random(seed);
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), broker.amqpPort())) {
            socket.setSoTimeout(30_000);
            socket.getOutputStream().write(new byte[] {'A', 'M', 'Q', 'P', 0, 0, 9, 1});
            socket.getOutputStream().write(mutated(conversation(), random, 1 + random.nextInt(2)));
            socket.shutdownOutput();
            assertThat(new String(socket.getInputStream().readAllBytes(), ISO_8859_1))
                    .contains("PLAIN")
                    .doesNotContain("INTERNAL_ERROR");
        }
    }

    private static List<Frame> conversation() throws IOException {
        List<Frame> frames = new ArrayList<>();
        add(
                frames,
                0,
                new AMQP.Connection.StartOk.Builder()
                        .clientProperties(TABLE)
                        .response("\0guest\0guest")
                        .build(),
                new AMQP.Connection.TuneOk.Builder()
                        .channelMax(9)
                        .frameMax(131_072)
                        .build(),
                new AMQP.Connection.Open.Builder().virtualHost("/").build());
        add(
                frames,
                1,
                new AMQP.Channel.Open.Builder().build(),
                new AMQP.Exchange.Declare.Builder()
                        .exchange("x")
                        .type("headers")
                        .arguments(TABLE)
                        .build(),
                new AMQP.Queue.Declare.Builder()
                        .queue("q")
                        .arguments(Map.of("x-max-length", 5))
                        .build(),
                new AMQP.Queue.Bind.Builder()
                        .queue("q")
                        .exchange("x")
                        .arguments(Map.of("n", 1))
                        .build(),
                new AMQP.Basic.Qos.Builder().prefetchCount(2).global(true).build(),
                new AMQP.Tx.Select.Builder().build(),
                new AMQP.Basic.Publish.Builder().routingKey("q").mandatory(true).build());
        frames.add(new AMQP.BasicProperties.Builder()
                .headers(TABLE)
                .expiration("60000")
                .userId("guest")
                .build()
                .toFrame(1, 30));
        frames.add(Frame.fromBodyFragment(1, ByteBuffer.wrap(new byte[20]), 0, 20));
        frames.add(new Frame(AMQP.FRAME_HEARTBEAT, 0));
        frames.add(Frame.fromBodyFragment(1, ByteBuffer.wrap(new byte[10]), 0, 10));
        add(
                frames,
                1,
                new AMQP.Tx.Commit.Builder().build(),
                new AMQP.Basic.Get.Builder().queue("q").build(),
                new AMQP.Basic.Consume.Builder()
                        .queue("q")
                        .consumerTag("c")
                        .arguments(TABLE)
                        .build(),
                new AMQP.Basic.Ack.Builder().multiple(true).build(),
                new AMQP.Basic.Cancel.Builder().consumerTag("c").build(),
                new AMQP.Channel.Close.Builder().replyText("").build());
        return frames;
    }

    private static void add(List<Frame> frames, int channel, com.rabbitmq.client.Method... methods) throws IOException {
        for (com.rabbitmq.client.Method method : methods) {
            frames.add(((Method) method).toFrame(channel));
        }
    }

    /** Changes bytes, lengths, and the order of frames. Most changes keep the framing, so that they reach a parser. */
    private static byte[] mutated(List<Frame> valid, Random random, int changes) throws IOException {
        List<byte[]> frames = new ArrayList<>();
        for (Frame frame : valid) {
            ByteArrayOutputStream bytes = new ByteArrayOutputStream();
            frame.writeTo(new DataOutputStream(bytes));
            frames.add(bytes.toByteArray());
        }
        for (int i = 0; i < changes; i++) {
            int index = random.nextInt(frames.size());
            byte[] frame = frames.get(index);
            switch (random.nextInt(8)) {
                case 0 -> frames.remove(index);
                case 1 -> frames.add(random.nextInt(frames.size()), frame.clone());
                case 2 -> Collections.swap(frames, index, random.nextInt(frames.size()));
                case 3 -> frames.set(index, resized(frame, 8 + random.nextInt(frame.length)));
                case 4, 5 ->
                    ByteBuffer.wrap(frame)
                            .putInt(random.nextInt(frame.length - 3), EXTREMES[random.nextInt(EXTREMES.length)]);
                default -> frame[random.nextInt(frame.length)] = (byte) random.nextInt(256);
            }
        }
        ByteArrayOutputStream all = new ByteArrayOutputStream();
        frames.forEach(all::writeBytes);
        return all.toByteArray();
    }

    private static byte[] resized(byte[] frame, int length) {
        return ByteBuffer.wrap(Arrays.copyOf(frame, length))
                .putInt(3, length - 8)
                .put(length - 1, (byte) AMQP.FRAME_END)
                .array();
    }
}
