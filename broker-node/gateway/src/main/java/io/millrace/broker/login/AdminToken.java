package io.millrace.broker.login;

import io.millrace.broker.access.TokenText;
import io.millrace.error.ErrorCode;
import io.millrace.output.AtomicFile;
import io.millrace.protocol.Faults;
import io.millrace.text.Addresses;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.NetworkInterface;
import java.net.SocketException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.SecureRandom;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The token in the data directory, for the first administrator. Who can read the file can read all data as well. The
 * broker accepts the token only from its own machine, and makes a new one at each start. Immutable.
 */
public final class AdminToken {
    public static final String FILE = "admin.token";

    private static final Logger LOG = LoggerFactory.getLogger(AdminToken.class);

    private final TokenText token;

    private AdminToken(TokenText token) {
        this.token = token;
    }

    public static AdminToken create(SecureRandom random) {
        return new AdminToken(TokenText.create(random));
    }

    /**
     * Writes the file, which only the owner of the broker's process can read.
     *
     * @param address at which the broker's own machine reaches it
     * @param authorities the file with those that issued the broker's certificate; null: there is none
     * @param serverName the name to verify in that certificate, or empty for the host of the address
     */
    public void write(Path dataDirectory, String address, @Nullable Path authorities, String serverName) {
        Path file = dataDirectory.resolve(FILE);
        try {
            String text = "address=" + address + "\ntoken=" + token.reveal() + "\n"
                    + (authorities == null ? "" : "authorities=" + authorities.toAbsolutePath() + "\n")
                    + (serverName.isEmpty() ? "" : "server-name=" + serverName + "\n");
            // A path can contain backslashes, which start escape sequences in a properties file.
            AtomicFile.replaceSecret(file, text.replace("\\", "\\\\"));
        } catch (IOException e) {
            throw Faults.failed(
                    ErrorCode.DIRECTORY_NOT_WRITABLE, file.toString(), "Cannot write " + file + ": " + e + ".", e);
        }
    }

    /** Removes the file of an earlier start. */
    static void remove(Path dataDirectory) {
        try {
            Files.deleteIfExists(dataDirectory.resolve(FILE));
        } catch (IOException e) {
            LOG.warn("Failed to delete {}; the token in it is no longer valid: {}", FILE, e.toString());
        }
    }

    /** Whether a client with this address runs on the broker's machine. */
    static boolean isOwnMachine(@Nullable InetAddress client) {
        try {
            return client != null && (client.isLoopbackAddress() || NetworkInterface.getByInetAddress(client) != null);
        } catch (SocketException e) {
            LOG.debug("Cannot read the network addresses of this machine", e);
            return false;
        }
    }

    /** Returns the address at which programs on this machine reach a port that listens on this host. */
    public static String address(String listenHost, int port) {
        InetAddress bound = new InetSocketAddress(listenHost, port).getAddress();
        String host = listenHost;
        if (bound == null || bound.isAnyLocalAddress()) {
            host = "127.0.0.1";
        } else if (bound.isLoopbackAddress()) {
            host = bound.getHostAddress();
        }
        return Addresses.format(host, port);
    }

    boolean accepts(TokenText text) {
        return text.id().equals(token.id()) && text.hash().equals(token.hash());
    }
}
