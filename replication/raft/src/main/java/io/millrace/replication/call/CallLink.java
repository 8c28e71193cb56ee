package io.millrace.replication.call;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.replication.net.HostNames;
import io.millrace.replication.net.Wire;
import io.millrace.text.Addresses;
import io.netty.bootstrap.Bootstrap;
import io.netty.channel.Channel;
import io.netty.channel.ChannelFuture;
import io.netty.channel.ChannelInitializer;
import io.netty.channel.ChannelOption;
import io.netty.channel.EventLoopGroup;
import io.netty.channel.socket.nio.NioSocketChannel;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.jspecify.annotations.Nullable;

/**
 * The connection to one peer, established on demand. Thread safe; {@link #connected} blocks for at most two seconds.
 */
@SuppressWarnings("FutureReturnValueIgnored") // a failure closes the channel
final class CallLink {
    private static final int CONNECT_MILLIS = 1_000;

    private final EventLoopGroup loops;
    private final HostNames names;
    private final Wire wire;
    private final int broker;
    private final String host;
    private final int port;

    private volatile @Nullable OpenCalls current;

    @GuardedBy("this")
    private @Nullable CompletableFuture<OpenCalls> connecting;

    @GuardedBy("this")
    private boolean isClosed;

    CallLink(EventLoopGroup loops, HostNames names, Wire wire, int broker, String host, int port) {
        this.loops = loops;
        this.names = names;
        this.wire = wire;
        this.broker = broker;
        this.host = host;
        this.port = port;
    }

    boolean leadsTo(String otherHost, int otherPort) {
        return port == otherPort && host.equals(otherHost);
    }

    /** Returns the current connection. If there is none and {@code connects}, it opens one, or waits for one that is being opened. */
    @SuppressWarnings("ReferenceEquality") // Another thread may have replaced the connection attempt.
    OpenCalls connected(boolean connects) throws IOException {
        OpenCalls open = current;
        if (open != null && open.isUp()) {
            return open;
        }
        if (!connects) {
            throw new IOException("not connected to " + this);
        }
        CompletableFuture<OpenCalls> ours = new CompletableFuture<>();
        CompletableFuture<OpenCalls> attempt;
        synchronized (this) {
            if (isClosed) {
                throw new IOException("the connection was closed by this broker");
            }
            attempt = connecting == null ? ours : connecting;
            connecting = attempt;
        }
        if (attempt == ours) {
            connect(ours);
        }
        try {
            return attempt.get(2 * CONNECT_MILLIS, TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while connecting to " + this);
        } catch (ExecutionException e) {
            throw new IOException("cannot connect to " + this + ": " + e.getMessage(), e);
        } catch (TimeoutException e) {
            throw new IOException("timed out connecting to " + this, e);
        }
    }

    private void connect(CompletableFuture<OpenCalls> attempt) {
        attempt.whenComplete((open, failure) -> {
            synchronized (this) {
                connecting = null;
                current = open;
                if (isClosed && open != null) {
                    open.close();
                }
            }
        });
        names.find(host, CONNECT_MILLIS).whenComplete((found, unknown) -> {
            if (found == null) {
                attempt.completeExceptionally(unknown);
            } else {
                connect(new InetSocketAddress(found, port), attempt);
            }
        });
    }

    private void connect(InetSocketAddress to, CompletableFuture<OpenCalls> attempt) {
        try {
            ChannelFuture connection = new Bootstrap()
                    .group(loops)
                    .channel(NioSocketChannel.class)
                    .option(ChannelOption.CONNECT_TIMEOUT_MILLIS, CONNECT_MILLIS)
                    .handler(new ChannelInitializer<Channel>() {
                        @Override
                        protected void initChannel(Channel channel) {
                            CallFrame.configure(channel);
                            wire.connecting(channel, broker, CallLink.this.toString());
                            channel.pipeline().addLast(new Pulse(true), CallFrame.decoder(), new OpenCalls(channel));
                        }
                    })
                    .connect(to);
            connection.addListener(done -> {
                if (done.isSuccess()) {
                    Channel channel = connection.channel();
                    channel.writeAndFlush(channel.alloc().buffer(Long.BYTES).writeLong(CallFrame.PREFACE));
                    attempt.complete(channel.pipeline().get(OpenCalls.class));
                } else {
                    attempt.completeExceptionally(done.cause());
                }
            });
        } catch (RuntimeException e) {
            attempt.completeExceptionally(e); // the event loops are closed
        }
    }

    synchronized void close() {
        isClosed = true;
        OpenCalls open = current;
        if (open != null) {
            open.close();
        }
    }

    @Override
    public String toString() {
        return Addresses.format(host, port);
    }
}
