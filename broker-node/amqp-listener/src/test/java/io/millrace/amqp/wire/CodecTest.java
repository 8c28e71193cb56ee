package io.millrace.amqp.wire;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.rabbitmq.client.AMQP;
import com.rabbitmq.client.impl.AMQImpl;
import com.rabbitmq.client.impl.Method;
import io.millrace.fields.Fields;
import io.millrace.fields.MalformedFieldException;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.ByteBufUtil;
import io.netty.buffer.Unpooled;
import java.io.ByteArrayInputStream;
import java.io.ByteArrayOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.math.BigDecimal;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Random;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** The codec, against fixed bytes, against that of RabbitMQ's client, and against damaged bytes. */
final class CodecTest {
    private static final int MAX_FRAME = 131_072;

    private static ByteBuf hex(String hex) {
        return Unpooled.wrappedBuffer(ByteBufUtil.decodeHexDump(hex.replace(" ", "")));
    }

    private static AmqpFrame read(ByteBuf in) {
        AmqpFrame frame = new AmqpFrameReader(MAX_FRAME).next(in);
        assertThat(in.isReadable()).isFalse();
        return Objects.requireNonNull(frame);
    }

    /** Returns a frame as RabbitMQ's client writes it. */
    private static byte[] theirs(com.rabbitmq.client.Method method) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        ((Method) method).toFrame(3).writeTo(new DataOutputStream(bytes));
        return bytes.toByteArray();
    }

    private static ClientMethod read(com.rabbitmq.client.Method method) throws IOException {
        AmqpFrame.OfMethod frame = (AmqpFrame.OfMethod) read(Unpooled.wrappedBuffer(theirs(method)));
        assertThat(frame.channel()).isEqualTo(3);
        return frame.method();
    }

    @Test
    void fixedFrames() {
        ByteBuf out = Unpooled.buffer();
        AmqpFrameWriter.method(1, ServerMethod.declareOk("q", 2, 3)).writeTo(out);
        assertThat(ByteBufUtil.hexDump(out))
                .isEqualTo("01" + "0001" + "0000000e" + "0032000b" + "0171" + "00000002" + "00000003" + "ce");

        out.clear();
        AmqpFrameWriter.content(
                        1, ServerMethod.deliver("c", 5, true, "", "q"), Properties.none(), "hello".getBytes(UTF_8), 11)
                .writeTo(out);
        assertThat(ByteBufUtil.hexDump(out))
                .isEqualTo("01" + "0001" + "00000012" + "003c003c" + "0163" + "0000000000000005" + "01" + "00" + "0171"
                        + "ce"
                        + "02" + "0001" + "0000000e" + "003c0000" + "0000000000000005" + "0000" + "ce"
                        + "03" + "0001" + "00000003" + "68656c" + "ce"
                        + "03" + "0001" + "00000002" + "6c6f" + "ce");

        assertThat(read(hex("01 0001 0000000d 003c0050 0000000000000007 01 ce")))
                .isEqualTo(new AmqpFrame.OfMethod(1, 60 << 16 | 80, new ClientMethod.Ack(7, true)));
        assertThat(read(hex("08 0000 00000000 ce"))).isEqualTo(new AmqpFrame.OfHeartbeat(0));
    }

    @Test
    void methodsOfRabbitMqsClient() throws IOException {
        Map<String, Object> arguments = new HashMap<>();
        arguments.put("int", 5);
        arguments.put("long", 1L << 40);
        arguments.put("short", (short) -3);
        arguments.put("decimal", new BigDecimal("1.25"));
        arguments.put("nothing", null);
        arguments.put("list", List.of(true, 2.5, "é"));
        arguments.put("table", Map.of("a", "b"));
        assertThat(read(new AMQP.Queue.Declare.Builder()
                        .queue("q")
                        .durable()
                        .autoDelete()
                        .arguments(arguments)
                        .build()))
                .isInstanceOfSatisfying(ClientMethod.QueueDeclare.class, declare -> {
                    assertThat(declare.queue()).isEqualTo("q");
                    assertThat(List.of(declare.passive(), declare.durable(), declare.exclusive(), declare.autoDelete()))
                            .containsExactly(false, true, false, true);
                    assertThat(declare.arguments())
                            .containsEntry("int", 5)
                            .containsEntry("list", List.of(true, 2.5, "é"));
                    assertThat(declare.arguments().keySet()).isEqualTo(arguments.keySet());
                });
        assertThat(read(new AMQP.Basic.Publish.Builder()
                        .routingKey("k")
                        .mandatory()
                        .build()))
                .isEqualTo(new ClientMethod.Publish("", "k", true, false));
        assertThat(read(new AMQP.Basic.Nack.Builder().deliveryTag(9).requeue().build()))
                .isEqualTo(new ClientMethod.Nack(9, false, true));
        assertThat(read(new AMQP.Basic.Consume.Builder()
                        .queue("q")
                        .consumerTag("t")
                        .noAck()
                        .build()))
                .isEqualTo(new ClientMethod.Consume("q", "t", false, true, false, false, Map.of()));
        assertThat(read(new AMQP.Basic.Qos.Builder().prefetchCount(10).build()))
                .isEqualTo(new ClientMethod.Qos(0, 10, false));
        assertThat(read(new AMQP.Queue.Delete.Builder().queue("q").ifEmpty().build()))
                .isEqualTo(new ClientMethod.QueueDelete("q", false, true, false));
        assertThat(read(new AMQP.Connection.TuneOk.Builder()
                        .channelMax(7)
                        .frameMax(8192)
                        .heartbeat(60)
                        .build()))
                .isEqualTo(new ClientMethod.TuneOk(7, 8192, 60));
        assertThat(read(new AMQP.Tx.Select.Builder().build())).isEqualTo(new ClientMethod.TxSelect());
        assertThat(read(new AMQP.Tx.Commit.Builder().build())).isEqualTo(new ClientMethod.TxCommit());
        assertThat(read(new AMQP.Tx.Rollback.Builder().build())).isEqualTo(new ClientMethod.TxRollback());
    }

    @Test
    void exchangesAndBindingsOfRabbitMqsClient() throws IOException {
        assertThat(read(new AMQP.Exchange.Declare.Builder()
                        .exchange("e")
                        .type("topic")
                        .durable()
                        .internal()
                        .build()))
                .isEqualTo(new ClientMethod.ExchangeDeclare("e", "topic", false, true, false, true, false, Map.of()));
        assertThat(read(new AMQP.Exchange.Delete.Builder()
                        .exchange("e")
                        .ifUnused()
                        .build()))
                .isEqualTo(new ClientMethod.ExchangeDelete("e", true, false));
        assertThat(read(new AMQP.Queue.Bind.Builder()
                        .queue("q")
                        .exchange("e")
                        .routingKey("k")
                        .nowait()
                        .build()))
                .isEqualTo(new ClientMethod.Bind(true, true, "q", "e", "k", true, Map.of()));
        assertThat(read(new AMQP.Queue.Unbind.Builder()
                        .queue("q")
                        .exchange("e")
                        .routingKey("k")
                        .build()))
                .isEqualTo(new ClientMethod.Bind(true, false, "q", "e", "k", false, Map.of()));
        assertThat(read(new AMQP.Exchange.Unbind.Builder()
                        .destination("d")
                        .source("s")
                        .routingKey("k")
                        .arguments(Map.of("a", 1))
                        .build()))
                .isEqualTo(new ClientMethod.Bind(false, false, "d", "s", "k", false, Map.of("a", 1)));
        ClientMethod.Bind unbind = new ClientMethod.Bind(false, false, "d", "s", "k", false, Map.of());
        assertThat(theirs(ServerMethod.bindOk(unbind))).isInstanceOf(AMQP.Exchange.UnbindOk.class);
        assertThat(theirs(ServerMethod.blocked("low on disk")))
                .isEqualTo(new AMQP.Connection.Blocked.Builder()
                        .reason("low on disk")
                        .build());
    }

    @Test
    void rabbitMqsClientReadsOurMethods() throws IOException {
        assertThat(theirs(ServerMethod.declareOk("q", 2, 3)))
                .isEqualTo(new AMQP.Queue.DeclareOk.Builder()
                        .queue("q")
                        .messageCount(2)
                        .consumerCount(3)
                        .build());
        assertThat(theirs(ServerMethod.tune(2_047, MAX_FRAME, 60)))
                .isEqualTo(new AMQP.Connection.Tune.Builder()
                        .channelMax(2_047)
                        .frameMax(MAX_FRAME)
                        .heartbeat(60)
                        .build());
        assertThat(theirs(ServerMethod.getOk(1, true, "", "k", 5)))
                .isEqualTo(new AMQP.Basic.GetOk.Builder()
                        .deliveryTag(1)
                        .redelivered()
                        .exchange("")
                        .routingKey("k")
                        .messageCount(5)
                        .build());
        assertThat(theirs(ServerMethod.channelClose(ReplyCode.NOT_FOUND, "x", 50 << 16 | 10)))
                .isEqualTo(new AMQP.Channel.Close.Builder()
                        .replyCode(404)
                        .replyText("x")
                        .classId(50)
                        .methodId(10)
                        .build());
        AMQP.Connection.Start start =
                (AMQP.Connection.Start) theirs(ServerMethod.start(Map.of("n", 1, "t", Map.of("b", true)), "PLAIN"));
        assertThat(start.getServerProperties()).isEqualTo(Map.of("n", 1, "t", Map.of("b", true)));
        assertThat(start.getMechanisms().toString()).isEqualTo("PLAIN");
    }

    private static com.rabbitmq.client.Method theirs(ServerMethod method) throws IOException {
        return AMQImpl.readMethodFrom(new DataInputStream(new ByteArrayInputStream(method.payload())));
    }

    @Test
    void propertiesAreCheckedAndThreeAreRead() {
        // Flags: headers, delivery mode, priority, expiration.
        byte[] bytes = ByteBufUtil.decodeHexDump("3900" + "00000000" + "02" + "07" + "0235" + "30");
        assertThat(Properties.read(bytes)).isEqualTo(new Properties(7, "50", null, null, Map.of()));
        assertThat(Properties.read(Properties.none())).isEqualTo(new Properties(-1, null, null, null, Map.of()));
        assertThat(Properties.read(Properties.ofHeaders(Map.of("a", "b"))))
                .isEqualTo(new Properties(-1, null, null, null, Map.of("a", "b")));
        assertThatThrownBy(() -> Properties.read(ByteBufUtil.decodeHexDump("390000")))
                .isInstanceOf(AmqpException.class);
        assertThatThrownBy(() -> Properties.read(ByteBufUtil.decodeHexDump("000000")))
                .isInstanceOf(AmqpException.class);
    }

    @Test
    void editedPropertiesKeepAllOtherBytes() {
        // Flags: content type, headers, delivery mode, expiration, timestamp.
        byte[] bytes = ByteBufUtil.decodeHexDump("b140" + "0161" + "0000000e" + "0178" + "6205" + "0179" + "5300000003"
                + "fffefd" + "02" + "0135" + "0000000000000001");
        assertThat(ByteBufUtil.hexDump(Properties.edited(bytes, Map.of("z", true), Set.of("x"), false)))
                .isEqualTo("b040" + "0161" + "0000000e" + "0179" + "5300000003" + "fffefd" + "017a" + "7401" + "02"
                        + "0000000000000001");
        assertThat(Properties.edited(bytes, Map.of(), Set.of(), true)).isEqualTo(bytes);
    }

    @Test
    void tablesOfEqualContentHaveOneForm() {
        Map<String, Object> table = new LinkedHashMap<>();
        table.put("b", List.of(1, "x", Instant.ofEpochSecond(7)));
        table.put("a", new BigDecimal("1.5"));
        Map<String, Object> other = new LinkedHashMap<>();
        other.put("a", new BigDecimal("1.5"));
        other.put("b", List.of(1, "x", Instant.ofEpochSecond(7)));
        assertThat(Fields.sorted(table)).isEqualTo(Fields.sorted(other));
        assertThat(Fields.ofSorted(Fields.sorted(table))).isEqualTo(table);
    }

    @Test
    void aContentIsTheSameWhateverPiecesItIsWrittenAndReadIn() {
        byte[] body = new byte[100];
        new Random(1).nextBytes(body);
        for (int piece = 1; piece < 60; piece++) {
            AmqpFrameWriter writer =
                    AmqpFrameWriter.content(1, ServerMethod.ack(1, false), Properties.none(), body, 33);
            AmqpFrameReader reader = new AmqpFrameReader(33);
            ByteBuf received = Unpooled.buffer();
            ByteBuf parts = Unpooled.buffer();
            while (writer.remaining() > 0) {
                ByteBuf chunk = Unpooled.buffer(piece, piece);
                writer.writeTo(chunk);
                received.writeBytes(chunk);
                for (AmqpFrame frame = reader.next(received); frame != null; frame = reader.next(received)) {
                    if (frame instanceof AmqpFrame.OfBody part) {
                        parts.writeBytes(part.bytes());
                    }
                }
                assertThat(parts.readableBytes() == body.length).isEqualTo(writer.remaining() == 0);
            }
            assertThat(ByteBufUtil.getBytes(parts)).isEqualTo(body);
        }
    }

    @Test
    void frameLimits() {
        AmqpFrameReader frames = new AmqpFrameReader(4_096);
        ByteBuf large = hex("03 0001 00001001"); // 4,097 bytes: 8 more than agreed are accepted
        assertThatThrownBy(() -> frames.next(large)).hasMessageContaining("exceeds the negotiated maximum of 4096");
        assertThat(frames.next(hex("02 0001 00001000"))).isNull();
        assertThatThrownBy(() -> new AmqpFrameReader(MAX_FRAME).next(hex("01 0001 00008001")))
                .hasMessage("method frame size 32769 exceeds the maximum of 32768");
        assertThatThrownBy(() -> frames.next(hex("03 0001 7fffffff"))).isInstanceOf(AmqpException.class);
        assertThatThrownBy(() -> frames.next(hex("08 0000 00000000 00"))).hasMessageContaining("206");
    }

    @Test
    void deepTablesAreRefused() {
        ByteBuf table = Unpooled.buffer();
        int depth = 10_000;
        for (int left = depth; left > 0; left--) {
            table.writeInt(left * 7 - 4).writeByte(1).writeByte('a').writeByte('F');
        }
        table.writeInt(0);
        assertThatThrownBy(() -> Fields.table(table)).isInstanceOf(MalformedFieldException.class);
    }

    @Test
    void tablesHaveAMaximumNumberOfValuesOnArrivalOnly() throws IOException {
        byte[] allowed = Properties.ofHeaders(Map.of("list", Collections.nCopies(16_383, true)));
        byte[] tooMany = Properties.ofHeaders(Map.of("list", Collections.nCopies(16_384, true)));
        assertThat(Properties.readPublished(allowed).headers()).containsKey("list");
        assertThatThrownBy(() -> Properties.readPublished(tooMany)).hasMessageContaining("more than 16384 values");
        assertThat(Properties.read(tooMany).headers()).containsKey("list");

        AMQP.Queue.Declare declare = new AMQP.Queue.Declare.Builder()
                .arguments(Map.of("list", Collections.nCopies(1_024, true)))
                .build();
        assertThatThrownBy(() -> read(declare)).hasMessageContaining("more than 1024 values");
    }

    /** Whatever arrives, it is a frame, incomplete, or an error of the protocol. */
    @Test
    void damagedFramesAreErrorsOfTheProtocol() throws IOException {
        List<byte[]> frames = new ArrayList<>();
        frames.add(theirs(new AMQP.Queue.Declare.Builder()
                .queue("orders")
                .arguments(Map.of("x-max-length", 5, "t", Map.of("l", List.of(1, "two"))))
                .build()));
        frames.add(theirs(
                new AMQP.Basic.Publish.Builder().exchange("e").routingKey("k").build()));
        frames.add(theirs(
                new AMQP.Connection.StartOk.Builder().response("\0guest\0guest").build()));
        frames.add(ByteBufUtil.decodeHexDump("0200010000000e003c0000000000000000000500" + "00ce"));
        Random random = new Random(42);
        int refused = 0;
        for (int i = 0; i < 200_000; i++) {
            byte[] bytes = frames.get(random.nextInt(frames.size())).clone();
            for (int change = random.nextInt(4); change >= 0; change--) {
                bytes[random.nextInt(bytes.length)] = (byte) random.nextInt(256);
            }
            ByteBuf in = Unpooled.wrappedBuffer(bytes, 0, random.nextInt(bytes.length + 1));
            try {
                AmqpFrame frame = new AmqpFrameReader(MAX_FRAME).next(in);
                if (frame instanceof AmqpFrame.OfHeader header) {
                    var _ = Properties.read(header.properties());
                }
            } catch (AmqpException e) {
                refused++;
            }
        }
        assertThat(refused).isGreaterThan(1_000);
    }
}
