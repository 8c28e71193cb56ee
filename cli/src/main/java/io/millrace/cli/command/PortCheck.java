package io.millrace.cli.command;

import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.Optional;

/** Checks whether an address accepts connections from this machine, without sending anything. */
public final class PortCheck {
    private PortCheck() {}

    /** Returns why {@code host:port} cannot be reached, or nothing if it can. */
    public static Optional<String> failure(String address, Duration patience) {
        int colon = address.lastIndexOf(':');
        InetSocketAddress target =
                new InetSocketAddress(address.substring(0, colon), Integer.parseInt(address.substring(colon + 1)));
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
