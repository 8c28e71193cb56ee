package io.millrace.it.overload;

import java.io.ByteArrayOutputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.charset.StandardCharsets;

/** Calls whose client stops within its message, as one that hangs does: gRPC by hand, for no library sends half a message. */
final class HalfCall implements AutoCloseable {
    private static final int HEADERS = 1;
    private static final int DATA = 0;
    private static final int SETTINGS = 4;
    private static final int END_HEADERS = 4;
    private static final int FRAME_BYTES = 16_000;

    private final Socket socket;

    private HalfCall(Socket socket) {
        this.socket = socket;
    }

    /**
     * Begins calls on one connection to a broker on this machine.
     *
     * @param method such as {@code millrace.v1.ProduceService/Publish}
     * @param announced bytes of each message
     * @param sent of them, at most 65,000: a stream takes more only once the client has read its settings
     */
    static HalfCall begin(int port, String method, int calls, int announced, int sent) throws IOException {
        Socket socket = new Socket(InetAddress.getLoopbackAddress(), port);
        DataOutputStream out = new DataOutputStream(socket.getOutputStream());
        out.write("PRI * HTTP/2.0\r\n\r\nSM\r\n\r\n".getBytes(StandardCharsets.US_ASCII));
        frame(out, SETTINGS, 0, 0, new byte[0]);
        byte[] headers = headers(method);
        for (int call = 0; call < calls; call++) {
            int stream = 2 * call + 1;
            frame(out, HEADERS, END_HEADERS, stream, headers);
            ByteArrayOutputStream prefix = new ByteArrayOutputStream();
            new DataOutputStream(prefix).writeByte(0);
            new DataOutputStream(prefix).writeInt(announced);
            frame(out, DATA, 0, stream, prefix.toByteArray());
            for (int left = sent; left > 0; left -= FRAME_BYTES) {
                frame(out, DATA, 0, stream, new byte[Math.min(left, FRAME_BYTES)]);
            }
        }
        out.flush();
        return new HalfCall(socket);
    }

    private static byte[] headers(String method) throws IOException {
        ByteArrayOutputStream block = new ByteArrayOutputStream();
        header(block, ":method", "POST");
        header(block, ":scheme", "http");
        header(block, ":path", "/" + method);
        header(block, ":authority", "localhost");
        header(block, "content-type", "application/grpc");
        header(block, "te", "trailers");
        return block.toByteArray();
    }

    /** A literal without indexing, in HPACK; shorter than 127 bytes. */
    private static void header(ByteArrayOutputStream block, String name, String value) throws IOException {
        block.write(0);
        for (String text : new String[] {name, value}) {
            block.write(text.length());
            block.write(text.getBytes(StandardCharsets.US_ASCII));
        }
    }

    private static void frame(DataOutputStream out, int type, int flags, int stream, byte[] content)
            throws IOException {
        out.writeByte(content.length >> 16);
        out.writeShort(content.length);
        out.writeByte(type);
        out.writeByte(flags);
        out.writeInt(stream);
        out.write(content);
    }

    @Override
    public void close() throws IOException {
        socket.close();
    }
}
