package io.millrace.client;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;

/** A TCP relay on loopback in front of a {@link FakeBroker}. It can be slow or cut, or lead to another broker. Thread safe. */
final class FakeLink implements AutoCloseable {
    private final ServerSocket server;
    private final Set<Socket> open = ConcurrentHashMap.newKeySet();
    private volatile boolean isCut;

    /** The port to which new connections lead. */
    volatile int target;

    /** The rate from the client to the broker; 0: unlimited. */
    volatile long bytesPerSecond;

    FakeLink(int target) {
        this.target = target;
        try {
            this.server = new ServerSocket(0, 50, InetAddress.getLoopbackAddress());
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        start(this::accept);
    }

    private static void start(Runnable task) {
        Thread thread = new Thread(task, "fake-link");
        thread.setDaemon(true);
        thread.start();
    }

    int port() {
        return server.getLocalPort();
    }

    private void accept() {
        while (!server.isClosed()) {
            try {
                Socket client = server.accept();
                start(() -> serve(client));
            } catch (IOException e) {
                return;
            }
        }
    }

    private void serve(Socket client) {
        open.add(client);
        try (client;
                Socket broker = isCut ? null : new Socket(InetAddress.getLoopbackAddress(), target)) {
            if (broker != null) {
                start(() -> copy(broker, client, false));
                copy(client, broker, true);
            }
        } catch (IOException e) {
            // The client sees a broken connection.
        } finally {
            open.remove(client);
        }
    }

    private void copy(Socket from, Socket to, boolean isLimited) {
        byte[] buffer = new byte[8 << 10];
        try (from;
                to) {
            to.setTcpNoDelay(true);
            to.setSoLinger(true, 0); // Thousands of seeds would otherwise use up the ports.
            // A read that was waiting can return bytes that arrived after the socket was closed.
            for (int count; (count = from.getInputStream().read(buffer)) > 0 && !from.isClosed(); ) {
                to.getOutputStream().write(buffer, 0, count);
                long rate = bytesPerSecond;
                if (isLimited && rate > 0) {
                    LockSupport.parkNanos(TimeUnit.SECONDS.toNanos(count) / rate);
                }
            }
        } catch (IOException e) {
            // Both sides see a broken connection.
        }
    }

    /** Breaks all connections, and refuses new ones until {@link #heal}. */
    void cut() {
        isCut = true;
        for (Socket each : open) {
            try {
                each.close();
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }
    }

    void heal() {
        isCut = false;
    }

    @Override
    public void close() throws IOException {
        server.close();
        cut();
    }
}
