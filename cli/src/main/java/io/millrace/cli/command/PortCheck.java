package io.millrace.cli.command;

import io.millrace.client.transport.BrokerAddress;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Optional;

/** Checks whether an address accepts connections from this machine, without sending anything. */
public final class PortCheck {
    private PortCheck() {}

    /** Returns why an address cannot be reached, or nothing if it can. */
    public static Optional<String> failure(BrokerAddress address, Duration patience) {
        InetSocketAddress target = new InetSocketAddress(address.host(), address.port());
        try (Socket socket = new Socket()) {
            if (target.isUnresolved()) {
                throw new UnknownHostException("no such host");
            }
            socket.connect(target, Math.toIntExact(patience.toMillis()));
            return Optional.empty();
        } catch (IOException e) {
            return Optional.of(String.valueOf(e.getMessage()));
        }
    }
}
