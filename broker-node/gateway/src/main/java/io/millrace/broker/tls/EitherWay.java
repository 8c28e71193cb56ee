package io.millrace.broker.tls;

import io.grpc.ServerCredentials;
import io.grpc.netty.GrpcHttp2ConnectionHandler;
import io.grpc.netty.InternalNettyServerCredentials;
import io.grpc.netty.InternalProtocolNegotiator;
import io.grpc.netty.InternalProtocolNegotiators;
import io.millrace.tls.LiveSslContext;
import io.netty.channel.ChannelHandler;
import io.netty.handler.ssl.SslContext;
import io.netty.util.AsciiString;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Function;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Accepts connections with and without TLS on one gRPC port. gRPC has no setting for that. Only this class uses the
 * internal classes of gRPC's server, and {@code EitherWayTest} shows whether they still fit.
 */
final class EitherWay implements InternalProtocolNegotiator.ProtocolNegotiator {
    private static final AsciiString SCHEME = AsciiString.of("https");

    private final Contexts contexts;
    private final InternalProtocolNegotiator.ProtocolNegotiator plain = InternalProtocolNegotiators.serverPlaintext();
    private final Supplier<@Nullable ChannelHandler> refusal;
    private final LongAdder plainCount;
    private final CertifiedConnections connections;

    /** Selects the context of a new connection. */
    interface Contexts {
        /** Returns a handler that is, or later becomes, the result of {@code handler} for that context. */
        ChannelHandler select(Function<SslContext, ChannelHandler> handler);
    }

    private EitherWay(
            Contexts contexts,
            Supplier<@Nullable ChannelHandler> refusal,
            LongAdder plainCount,
            CertifiedConnections connections) {
        this.plainCount = plainCount;
        this.connections = connections;
        this.contexts = contexts;
        this.refusal = refusal;
    }

    /**
     * Returns the credentials of a port.
     *
     * @param refusal returns the handler that refuses a connection without TLS; null: it is accepted
     * @param plainCount counts them
     * @param connections gets every connection
     */
    static ServerCredentials credentials(
            Contexts contexts,
            Supplier<@Nullable ChannelHandler> refusal,
            LongAdder plainCount,
            CertifiedConnections connections) {
        return InternalNettyServerCredentials.create(new EitherWay(contexts, refusal, plainCount, connections));
    }

    @Override
    public AsciiString scheme() {
        return SCHEME;
    }

    @Override
    public ChannelHandler newHandler(GrpcHttp2ConnectionHandler connection) {
        return connections.adding(new FirstByte(isTls -> {
            if (isTls) {
                return contexts.select(context ->
                        BulkEncryption.after(InternalProtocolNegotiators.serverTls(new LiveSslContext(() -> context))
                                .newHandler(connection)));
            }
            plainCount.increment();
            ChannelHandler refused = refusal.get();
            return refused == null ? plain.newHandler(connection) : refused;
        }));
    }

    @Override
    public void close() {
        plain.close();
    }
}
