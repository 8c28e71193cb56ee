package io.millrace.cli.context;

import io.millrace.client.transport.BrokerAddress;
import io.millrace.common.TextFiles;
import java.io.IOException;
import java.io.Reader;
import java.io.StringReader;
import java.net.InetAddress;
import java.net.NetworkInterface;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import org.jspecify.annotations.Nullable;

/**
 * {@code admin.token} in a broker's data directory: who can read it administrates the broker from its own machine.
 *
 * @param address of the broker
 * @param authorities the file with those that issued its certificate; null: the broker has none
 * @param serverName the name to verify in that certificate, or empty for the host of the address
 */
public record AdminTokenFile(
        String address, String token, @Nullable Path authorities, String serverName) {
    private static final String NAME = "admin.token";
    private static final String VARIABLE = "MILLRACE_DATA_DIRECTORY";
    private static final String STANDARD_DIRECTORY = "/var/lib/millrace";

    /** Returns the file of the broker whose data directory the environment names; null: there is none to read. */
    public static @Nullable AdminTokenFile of(Map<String, String> environment) {
        Path file = Path.of(environment.getOrDefault(VARIABLE, STANDARD_DIRECTORY), NAME);
        if (!Files.isReadable(file)) {
            return null;
        }
        Properties lines = new Properties();
        try (Reader reader = new StringReader(TextFiles.read(file))) {
            lines.load(reader);
        } catch (IOException e) {
            return null; // the broker has just replaced or removed the file
        }
        String address = lines.getProperty("address");
        String token = lines.getProperty("token");
        String authorities = lines.getProperty("authorities");
        return address == null || token == null
                ? null
                : new AdminTokenFile(
                        address,
                        token,
                        authorities == null ? null : Path.of(authorities),
                        lines.getProperty("server-name", ""));
    }

    /** Returns the file of MILLRACE_DATA_DIRECTORY if its broker has this address; otherwise null. */
    public static @Nullable AdminTokenFile ofBrokerAt(String address, Map<String, String> environment) {
        AdminTokenFile file = environment.containsKey(VARIABLE) ? of(environment) : null;
        return file != null && file.isAt(address) ? file : null;
    }

    /** The file has the loopback address also for a broker that listens on all addresses of this machine. */
    private boolean isAt(String other) {
        try {
            BrokerAddress stored = BrokerAddress.parse(address);
            List<BrokerAddress> wanted = BrokerAddress.parseList(other);
            if (wanted.size() > 1 || wanted.getFirst().port() != stored.port()) {
                return false;
            }
            InetAddress own = InetAddress.getByName(stored.host());
            InetAddress given = InetAddress.getByName(wanted.getFirst().host());
            return given.equals(own) || (own.isLoopbackAddress() && NetworkInterface.getByInetAddress(given) != null);
        } catch (IOException | IllegalArgumentException e) {
            return false; // the connection fails too, with its own message
        }
    }

    /** Returns the address only: the token is a secret. */
    @Override
    public String toString() {
        return address;
    }
}
