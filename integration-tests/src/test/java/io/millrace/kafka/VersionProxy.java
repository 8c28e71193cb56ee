package io.millrace.kafka;

import java.io.DataInputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import org.apache.kafka.common.message.ApiVersionsResponseData;
import org.apache.kafka.common.message.ResponseHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.Errors;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;

/** A proxy on loopback that offers only some versions of Kafka's requests, and refuses the others. Thread safe. */
final class VersionProxy implements AutoCloseable {
    private static final InetAddress HOST = InetAddress.getLoopbackAddress();

    private final ServerSocket server = new ServerSocket(0, 50, HOST);
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Set<Socket> clients = ConcurrentHashMap.newKeySet();
    private volatile Map<ApiKeys, Integer> newest = Map.of();

    VersionProxy(int targetPort) throws IOException {
        var _ = threads.submit(() -> {
            while (true) {
                Socket client = server.accept();
                clients.add(client);
                threads.execute(() -> serve(client, targetPort));
            }
        });
    }

    int port() {
        return server.getLocalPort();
    }

    /** Sets the newest version of each request for later connections. */
    void offer(Map<ApiKeys, Integer> versions) {
        newest = versions;
    }

    private void serve(Socket client, int targetPort) {
        Map<ApiKeys, Integer> offered = newest;
        try (client;
                Socket target = new Socket(HOST, targetPort)) {
            while (true) {
                ByteBuffer request = read(client);
                RequestHeader header = RequestHeader.parse(request.duplicate());
                boolean isOffered = header.apiVersion() <= offered.getOrDefault(header.apiKey(), -1);
                if (header.apiKey() == ApiKeys.API_VERSIONS) {
                    write(client, versions(header, offered, isOffered));
                } else if (isOffered) {
                    write(target, request);
                    write(client, read(target));
                } else {
                    return;
                }
            }
        } catch (IOException e) {
            clients.remove(client);
        }
    }

    private static ByteBuffer versions(RequestHeader request, Map<ApiKeys, Integer> offered, boolean isOffered) {
        var body = new ApiVersionsResponseData()
                .setErrorCode((isOffered ? Errors.NONE : Errors.UNSUPPORTED_VERSION).code());
        offered.forEach((key, version) -> body.apiKeys()
                .add(new ApiVersionsResponseData.ApiVersion().setApiKey(key.id).setMaxVersion(version.shortValue())));
        return RequestUtils.serialize(
                new ResponseHeaderData().setCorrelationId(request.correlationId()),
                (short) 0,
                body,
                isOffered ? request.apiVersion() : 0);
    }

    private static ByteBuffer read(Socket socket) throws IOException {
        DataInputStream in = new DataInputStream(socket.getInputStream());
        byte[] frame = new byte[in.readInt()];
        in.readFully(frame);
        return ByteBuffer.wrap(frame);
    }

    private static void write(Socket socket, ByteBuffer frame) throws IOException {
        socket.getOutputStream()
                .write(ByteBuffer.allocate(Integer.BYTES + frame.remaining())
                        .putInt(frame.remaining())
                        .put(frame)
                        .array());
    }

    @Override
    public void close() throws IOException {
        server.close();
        for (Socket client : clients) {
            client.close();
        }
        threads.shutdownNow();
    }
}
