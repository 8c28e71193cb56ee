package io.millrace.replication.call;

import io.millrace.replication.net.HostNames;
import io.millrace.replication.net.PeerConnectionLimit;
import io.millrace.replication.net.Wire;
import io.millrace.text.Addresses;
import io.netty.bootstrap.ServerBootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.MultiThreadIoEventLoopGroup;
import io.netty.channel.group.ChannelGroup;
import io.netty.channel.group.DefaultChannelGroup;
import io.netty.channel.nio.NioIoHandler;
import io.netty.channel.socket.nio.NioServerSocketChannel;
import io.netty.util.concurrent.DefaultThreadFactory;
import io.netty.util.concurrent.GlobalEventExecutor;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;

/**
 * The calls between this broker and its peers, in both directions. Each connection stays on one network thread.
 * Thread safe. The first call to a peer opens the connection, and a later call reopens a broken one. Calls are never
 * retried here; the caller decides about retries.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failure closes the channel
public final class CallTransport implements AutoCloseable {
    private static final int CLOSE_MILLIS = 500;

    private final EventLoopGroup loop;
    private final HostNames names;
    private final Wire wire;
    private final Channel server;
    private final ChannelGroup accepted;
    private final Map<Integer, CallLink> links = new ConcurrentHashMap<>();

    private CallTransport(EventLoopGroup loop, HostNames names, Wire wire, Channel server, ChannelGroup accepted) {
        this.loop = loop;
        this.names = names;
        this.wire = wire;
        this.server = server;
        this.accepted = accepted;
    }

    /**
     * Listens for peers. It does not connect to any yet.
     *
     * @param port 0: a free one
     * @throws IOException if the port is not available
     */
    public static CallTransport start(String name, String host, int port, int threads, Wire wire, CallHandler handler)
            throws IOException {
        EventLoopGroup loop = new MultiThreadIoEventLoopGroup(
                threads, new DefaultThreadFactory("calls-" + name, true), NioIoHandler.newFactory());
        PeerConnectionLimit limit = new PeerConnectionLimit();
        ChannelGroup accepted = new DefaultChannelGroup(GlobalEventExecutor.INSTANCE, true);
        ChannelFuture binding = new ServerBootstrap()
                .group(loop)
                .channel(NioServerSocketChannel.class)
                .option(ChannelOption.SO_REUSEADDR, true)
                .childHandler(new ChannelInitializer<Channel>() {
                    @Override
                    protected void initChannel(Channel channel) {
                        if (!limit.admits(channel)) {
                            channel.close();
                            return;
                        }
                        accepted.add(channel);
                        CallFrame.configure(channel);
                        wire.accepted(channel);
                        channel.pipeline()
                                .addLast(
                                        new Preface(),
                                        new Pulse(false),
                                        CallFrame.decoder(),
                                        new AnsweredCalls(handler, limit, wire));
                    }
                })
                .bind(new InetSocketAddress(host, port))
                .awaitUninterruptibly();
        if (!binding.isSuccess()) {
            stop(loop);
            throw new IOException(
                    "cannot listen for inter-broker connections on " + Addresses.format(host, port) + ": "
                            + binding.cause().getMessage(),
                    binding.cause());
        }
        return new CallTransport(loop, new HostNames("call-names-" + name), wire, binding.channel(), accepted);
    }

    /** Returns the address on which this broker listens. */
    public InetSocketAddress address() {
        return (InetSocketAddress) server.localAddress();
    }

    /**
     * Calls a broker. If it is not connected, the method blocks the caller's thread until it is, for at most two seconds.
     *
     * @return the answer. The future completes on the network's thread, so dependent stages must be short. It fails
     *     with {@link CallRefusedException} if the peer rejects the call, and with another IOException if it is unknown
     *     whether the peer received the call
     */
    public CompletableFuture<ByteBuffer> call(int broker, String host, int port, int kind, byte[] request) {
        return call(broker, host, port, kind, request, true);
    }

    /** As {@link #call(int, String, int, int, byte[])}. Unless {@code connects}, it fails without a connection, and never blocks. */
    public CompletableFuture<ByteBuffer> call(
            int broker, String host, int port, int kind, byte[] request, boolean connects) {
        try {
            return link(broker, host, port).connected(connects).call(kind, request);
        } catch (IOException e) {
            return CompletableFuture.failedFuture(e);
        }
    }

    /** Returns the link to a broker. A link to a former address of the broker is closed, which fails its calls. */
    private CallLink link(int broker, String host, int port) {
        while (true) {
            CallLink link = links.computeIfAbsent(broker, any -> new CallLink(loop, names, wire, broker, host, port));
            if (link.leadsTo(host, port)) {
                return link;
            }
            links.remove(broker, link);
            link.close();
        }
    }

    /** Rejects further calls, and fails those in progress. */
    @Override
    public void close() {
        server.close().awaitUninterruptibly(CLOSE_MILLIS);
        links.values().forEach(CallLink::close);
        accepted.close().awaitUninterruptibly(CLOSE_MILLIS);
        names.close();
        stop(loop);
    }

    private static void stop(EventLoopGroup loop) {
        loop.shutdownGracefully(0, CLOSE_MILLIS, TimeUnit.MILLISECONDS).awaitUninterruptibly(2 * CLOSE_MILLIS);
    }
}
