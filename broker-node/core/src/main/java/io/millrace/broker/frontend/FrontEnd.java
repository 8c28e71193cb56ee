package io.millrace.broker.frontend;

import io.millrace.broker.metadata.image.BrokerEntry;
import java.time.Duration;
import java.util.List;

/** A protocol that clients use to access the broker, on ports of its own. */
public interface FrontEnd {
    /** Returns the addresses for clients, which are stored in the broker's metadata entry. */
    List<BrokerEntry.Listener> listeners();

    /** Returns the ports that are open; none if the usual port was in use. */
    List<OpenPort> ports();

    /** Closes the connections. Requests in progress have {@code grace} to finish. */
    void stop(Duration grace);
}
