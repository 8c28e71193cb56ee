package io.millrace.broker.tls;

import io.netty.buffer.ByteBuf;
import java.nio.charset.StandardCharsets;
import java.util.Locale;

/**
 * The parts of a client's first TLS message that select a certificate. They prove nothing about the client.
 *
 * @param serverName in lower case, or empty if the client sent none
 * @param isOfBroker whether the client offers {@link #BROKER_PROTOCOL}
 */
record ClientHello(String serverName, boolean isOfBroker) {
    /**
     * Brokers offer this application protocol (ALPN), which is never selected. The server name cannot identify them,
     * because they forward requests to the addresses that clients use.
     */
    static final String BROKER_PROTOCOL = "millrace-broker";

    static final ClientHello EMPTY = new ClientHello("", false);

    private static final int VERSION_AND_RANDOM_BYTES = 34;
    private static final int SERVER_NAME = 0;
    private static final int PROTOCOLS = 16;

    /** Reads the body of the message (RFC 8446, section 4.1.2). The TLS handler rejects a malformed one later. */
    static ClientHello parse(ByteBuf message) {
        try {
            ByteBuf in = message.slice().skipBytes(VERSION_AND_RANDOM_BYTES);
            // The session ID, the cipher suites and the compression methods precede the extensions.
            in.skipBytes(in.readUnsignedByte());
            in.skipBytes(in.readUnsignedShort());
            in.skipBytes(in.readUnsignedByte());
            return ofExtensions(vector(in));
        } catch (IndexOutOfBoundsException e) {
            return EMPTY;
        }
    }

    private static ClientHello ofExtensions(ByteBuf extensions) {
        String name = "";
        boolean isOfBroker = false;
        while (extensions.isReadable()) {
            int type = extensions.readUnsignedShort();
            ByteBuf content = vector(extensions);
            if (type == SERVER_NAME) {
                name = vector(vector(content).skipBytes(1)).toString(StandardCharsets.US_ASCII);
            } else if (type == PROTOCOLS) {
                ByteBuf offered = vector(content);
                while (offered.isReadable()) {
                    ByteBuf protocol = offered.readSlice(offered.readUnsignedByte());
                    isOfBroker |= protocol.toString(StandardCharsets.US_ASCII).equals(BROKER_PROTOCOL);
                }
            }
        }
        return new ClientHello(name.toLowerCase(Locale.ROOT), isOfBroker);
    }

    private static ByteBuf vector(ByteBuf in) {
        return in.readSlice(in.readUnsignedShort());
    }
}
