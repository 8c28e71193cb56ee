package io.millrace.it.overload;

import com.google.protobuf.ByteString;
import com.google.protobuf.Message;
import io.grpc.ClientInterceptor;
import io.grpc.Grpc;
import io.grpc.InsecureChannelCredentials;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.TlsChannelCredentials;
import io.grpc.stub.MetadataUtils;
import io.millrace.record.BatchBuilder;
import io.millrace.record.Compression;
import io.millrace.v1.AdminServiceGrpc;
import io.millrace.v1.CreateTopicRequest;
import io.millrace.v1.FetchPart;
import io.millrace.v1.FetchRequest;
import io.millrace.v1.FetchServiceGrpc;
import io.millrace.v1.ProducePart;
import io.millrace.v1.ProduceRequest;
import io.millrace.v1.ProduceServiceGrpc;
import io.millrace.v1.PublishRecord;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.PublishResult;
import io.millrace.v1.StartPoint;
import io.millrace.v1.SubscribeRequest;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.Unpooled;
import io.netty.channel.Channel;
import io.netty.channel.ChannelOption;
import io.netty.handler.codec.http2.DefaultHttp2DataFrame;
import io.netty.handler.codec.http2.DefaultHttp2Headers;
import io.netty.handler.codec.http2.DefaultHttp2HeadersFrame;
import io.netty.handler.codec.http2.Http2FrameCodecBuilder;
import io.netty.handler.codec.http2.Http2Headers;
import io.netty.handler.codec.http2.Http2MultiplexHandler;
import io.netty.handler.codec.http2.Http2StreamChannelBootstrap;
import io.netty.handler.ssl.ApplicationProtocolConfig;
import io.netty.handler.ssl.SslContext;
import io.netty.handler.ssl.SslContextBuilder;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collections;
import java.util.concurrent.TimeUnit;
import java.util.function.Consumer;
import java.util.zip.GZIPOutputStream;
import org.jspecify.annotations.Nullable;

/** Misbehaving clients of the gRPC port. They share one thread and their request bytes, about 50 MiB of heap. */
public final class GrpcLoad implements AutoCloseable {
    /** Has records of the largest size, for the readers. */
    static final String BACKLOG = "load-backlog";

    /** Takes the floods, and keeps little of them. */
    static final String SINK = "load-sink";

    /** For well-behaved clients. */
    static final String SMALL = "load-small";

    private static final int LARGEST_BYTES = (16 << 20) - (4 << 10);
    private static final String PUBLISH = "ProduceService/Publish";

    private enum Behaviour {
        STALLS_IN_A_REQUEST,
        TRICKLES,
        SENDS_THE_LARGEST_REQUESTS,
        SENDS_MANY_ELEMENTS,
        SENDS_COMPRESSED_REQUESTS,
        FLOODS_WITH_SMALL_CALLS,
        FLOODS_WITH_BATCHES,
        BEGINS_MANY_CALLS,
        FETCHES_WITHOUT_READING,
        SUBSCRIBES_AND_READS_SLOWLY,
        SUBSCRIBES_TO_THE_LARGEST_RECORDS
    }

    private final LoadTarget target;
    private final ByteBuf largest = framed(publish(SINK, 1, LARGEST_BYTES));
    private final ByteBuf manyElements = framed(publish(SINK, 150_000, 0));
    private final ByteBuf compressed = gzipped(publish(SINK, 1, LARGEST_BYTES));
    private final ByteBuf small = framed(publish(SINK, 1, 100));
    private final ByteBuf batch = framed(produce());
    private final ByteBuf fetch = framed(FetchRequest.newBuilder()
            .addParts(FetchPart.newBuilder().setTopic(BACKLOG))
            .build());
    private final ByteBuf subscribe = framed(subscribe(BACKLOG).build());
    private final LoadClients clients;

    /** Starts the clients, which stop after {@code time} at the latest. {@link #prepare} must have run. */
    public GrpcLoad(LoadTarget target, int count, Duration time) throws IOException {
        this.target = target;
        this.clients = new LoadClients(target, tls(target), count, time, this::misbehave);
    }

    /** Creates the topics for this class and for {@link HttpLoad}, and stores 48 MiB for their readers. */
    public static void prepare(LoadTarget target) throws IOException {
        try (RoundTrip client = new RoundTrip(target)) {
            for (String topic : new String[] {BACKLOG, SINK, SMALL}) {
                var _ = AdminServiceGrpc.newBlockingStub(client.channel)
                        .createTopic(CreateTopicRequest.newBuilder()
                                .setName(topic)
                                .setPartitions(1)
                                .putConfig("max.batch.bytes", Integer.toString(16 << 20))
                                .putConfig("retention.bytes", Integer.toString(128 << 20))
                                .build());
            }
            for (int i = 0; i < 3; i++) {
                client.store(publish(BACKLOG, 1, LARGEST_BYTES));
            }
        }
    }

    private static @Nullable SslContext tls(LoadTarget target) throws IOException {
        SslContextBuilder tls = target.tls();
        return tls == null
                ? null
                : tls.applicationProtocolConfig(new ApplicationProtocolConfig(
                                ApplicationProtocolConfig.Protocol.ALPN,
                                ApplicationProtocolConfig.SelectorFailureBehavior.NO_ADVERTISE,
                                ApplicationProtocolConfig.SelectedListenerFailureBehavior.ACCEPT,
                                "h2"))
                        .build();
    }

    private void misbehave(Channel connection, int number) {
        connection
                .pipeline()
                .addLast(Http2FrameCodecBuilder.forClient()
                        .gracefulShutdownTimeoutMillis(0)
                        .build())
                .addLast(new Http2MultiplexHandler(LoadClients.DISCARD));
        Client client = new Client(connection, target.authorization(number));
        switch (Behaviour.values()[number % Behaviour.values().length]) {
            case STALLS_IN_A_REQUEST ->
                client.repeat(1, PUBLISH, true, call -> send(call, largest.slice(0, LARGEST_BYTES - 1), false));
            case TRICKLES ->
                client.repeat(1, PUBLISH, true, call -> {
                    send(call, largest.slice(0, 1 << 20), false);
                    LoadClients.every(call, 100, () -> send(call, largest.slice(1 << 20, 1), false));
                });
            case SENDS_THE_LARGEST_REQUESTS -> client.repeat(1, PUBLISH, true, call -> send(call, largest, true));
            case SENDS_MANY_ELEMENTS -> client.repeat(1, PUBLISH, true, call -> send(call, manyElements, true));
            case SENDS_COMPRESSED_REQUESTS -> client.repeat(1, PUBLISH, true, call -> send(call, compressed, true));
            case FLOODS_WITH_SMALL_CALLS -> client.repeat(50, PUBLISH, true, call -> send(call, small, true));
            case FLOODS_WITH_BATCHES -> client.repeat(1, "ProduceService/Produce", true, call -> flood(call, batch));
            case BEGINS_MANY_CALLS ->
                client.repeat(100, PUBLISH, true, call -> send(call, largest.slice(0, 30_000), false));
            case FETCHES_WITHOUT_READING -> client.repeat(4, "FetchService/Fetch", false, call -> flood(call, fetch));
            case SUBSCRIBES_AND_READS_SLOWLY ->
                client.repeat(1, "FetchService/Subscribe", false, call -> {
                    send(call, subscribe, true);
                    LoadClients.every(call, 500, call::read);
                });
            case SUBSCRIBES_TO_THE_LARGEST_RECORDS ->
                client.repeat(1, "FetchService/Subscribe", true, call -> send(call, subscribe, true));
        }
    }

    private record Client(Channel connection, @Nullable String authorization) {
        /** Keeps this many calls open. */
        void repeat(int calls, String method, boolean reads, Consumer<Channel> body) {
            for (int i = 0; i < calls && connection.isActive(); i++) {
                var opening = new Http2StreamChannelBootstrap(connection)
                        .option(ChannelOption.AUTO_READ, reads)
                        .handler(LoadClients.DISCARD)
                        .open();
                opening.addListener(opened -> {
                    if (opened.isSuccess()) {
                        Channel call = opening.getNow();
                        var _ = call.writeAndFlush(new DefaultHttp2HeadersFrame(headers(method)));
                        body.accept(call);
                        call.closeFuture().addListener(closed -> again(() -> repeat(1, method, reads, body)));
                    }
                });
            }
        }

        /** Without a pause, refused calls would take the processors that the broker needs in a test. */
        private void again(Runnable call) {
            if (!connection.eventLoop().isShuttingDown()) {
                var _ = connection.eventLoop().schedule(call, 500, TimeUnit.MILLISECONDS);
            }
        }

        private Http2Headers headers(String method) {
            Http2Headers headers = new DefaultHttp2Headers()
                    .method("POST")
                    .scheme("http")
                    .authority("localhost")
                    .path("/millrace.v1." + method)
                    .add("content-type", "application/grpc")
                    .add("te", "trailers")
                    .add("grpc-encoding", "gzip");
            return authorization == null ? headers : headers.add("authorization", authorization);
        }
    }

    private static void send(Channel call, ByteBuf bytes, boolean isLast) {
        var _ = call.writeAndFlush(new DefaultHttp2DataFrame(bytes.duplicate(), isLast));
    }

    private static void flood(Channel call, ByteBuf request) {
        call.writeAndFlush(new DefaultHttp2DataFrame(request.duplicate())).addListener(sent -> {
            if (sent.isSuccess()) {
                var _ = call.eventLoop().schedule(() -> flood(call, request), 10, TimeUnit.MILLISECONDS);
            }
        });
    }

    private static PublishRequest publish(String topic, int records, int valueBytes) {
        PublishRecord record = PublishRecord.newBuilder()
                .setValue(ByteString.copyFrom(new byte[valueBytes]))
                .build();
        return PublishRequest.newBuilder()
                .setTopic(topic)
                .addAllRecords(Collections.nCopies(records, record))
                .build();
    }

    private static ProduceRequest produce() {
        BatchBuilder batch = new BatchBuilder(1 << 20);
        batch.append(1, null, new byte[1_000_000]);
        return ProduceRequest.newBuilder()
                .addParts(ProducePart.newBuilder()
                        .setTopic(SINK)
                        .setBatch(ByteString.copyFrom(batch.build(Compression.NONE))))
                .build();
    }

    private static SubscribeRequest.Builder subscribe(String topic) {
        return SubscribeRequest.newBuilder()
                .setTopic(topic)
                .setFrom(StartPoint.newBuilder().setStart(true))
                .setStopAtEnd(true);
    }

    private static ByteBuf framed(Message request) {
        return framed(0, request.toByteArray());
    }

    private static ByteBuf gzipped(Message request) throws IOException {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        try (GZIPOutputStream gzip = new GZIPOutputStream(bytes)) {
            request.writeTo(gzip);
        }
        return framed(1, bytes.toByteArray());
    }

    private static ByteBuf framed(int flag, byte[] message) {
        ByteBuffer frame = ByteBuffer.allocateDirect(5 + message.length);
        frame.put((byte) flag).putInt(message.length).put(message).flip();
        return Unpooled.unreleasableBuffer(Unpooled.wrappedBuffer(frame));
    }

    @Override
    public void close() {
        clients.close();
    }

    /** A well-behaved client on a connection of its own. */
    public static final class RoundTrip implements AutoCloseable {
        private final ManagedChannel channel;

        public RoundTrip(LoadTarget target) throws IOException {
            Metadata headers = new Metadata();
            if (target.token() != null) {
                headers.put(
                        Metadata.Key.of("authorization", Metadata.ASCII_STRING_MARSHALLER), "Bearer " + target.token());
            }
            ClientInterceptor login = MetadataUtils.newAttachHeadersInterceptor(headers);
            var credentials = target.authority() == null
                    ? InsecureChannelCredentials.create()
                    : TlsChannelCredentials.newBuilder()
                            .trustManager(target.authority().toFile())
                            .build();
            channel = Grpc.newChannelBuilderForAddress("localhost", target.port(), credentials)
                    .intercept(login)
                    .build();
        }

        /** Publishes a small record and reads it back; throws if either fails. */
        public void run() {
            long offset = store(publish(SMALL, 1, 100));
            var responses = FetchServiceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(30, TimeUnit.SECONDS)
                    .subscribe(subscribe(SMALL)
                            .setFrom(StartPoint.newBuilder().setOffset(offset))
                            .setLimit(1)
                            .build());
            if (responses.next().getRecords(0).getOffset() != offset || responses.hasNext()) {
                throw new AssertionError("The record at offset " + offset + " was not read back");
            }
        }

        private long store(PublishRequest request) {
            PublishResult result = ProduceServiceGrpc.newBlockingStub(channel)
                    .withDeadlineAfter(30, TimeUnit.SECONDS)
                    .publish(request)
                    .getResults(0);
            if (result.hasError()) {
                throw new AssertionError(result.getError());
            }
            return result.getOffset();
        }

        @Override
        public void close() {
            channel.shutdownNow();
        }
    }
}
