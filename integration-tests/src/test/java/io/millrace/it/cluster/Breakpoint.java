package io.millrace.it.cluster;

import static org.assertj.core.api.Assertions.assertThat;

import com.sun.jdi.Bootstrap;
import com.sun.jdi.Method;
import com.sun.jdi.ReferenceType;
import com.sun.jdi.VMDisconnectedException;
import com.sun.jdi.VirtualMachine;
import com.sun.jdi.connect.AttachingConnector;
import com.sun.jdi.connect.Connector;
import com.sun.jdi.connect.IllegalConnectorArgumentsException;
import com.sun.jdi.event.BreakpointEvent;
import com.sun.jdi.event.ClassPrepareEvent;
import com.sun.jdi.event.Event;
import com.sun.jdi.event.EventSet;
import com.sun.jdi.request.ClassPrepareRequest;
import com.sun.jdi.request.EventRequest;
import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.awaitility.Awaitility;

/**
 * Holds each thread of some broker processes that enters a method, until it is closed. So a test can inject a fault at
 * an exact step, without a hook in the broker. Used by one thread.
 */
public final class Breakpoint implements AutoCloseable {
    private static final Duration PATIENCE = Duration.ofMinutes(2);

    private final List<VirtualMachine> brokers = new ArrayList<>();
    private final String method;

    /**
     * @param ports of brokers that were started with {@link #wrapper}
     * @param type a qualified class name
     */
    public Breakpoint(List<Integer> ports, String type, String method) {
        this.method = method;
        for (int port : ports) {
            VirtualMachine broker = Awaitility.await("the debug port")
                    .atMost(PATIENCE)
                    .ignoreExceptionsInstanceOf(IOException.class)
                    .until(() -> attach(port), any -> true);
            brokers.add(broker);
            ClassPrepareRequest loaded = broker.eventRequestManager().createClassPrepareRequest();
            loaded.addClassFilter(type);
            enable(loaded);
            broker.classesByName(type).stream()
                    .filter(ReferenceType::isPrepared)
                    .forEach(this::set);
        }
    }

    /** Returns the command that runs a broker with a debug port on loopback. */
    public static List<String> wrapper(int port) {
        return List.of(
                "env",
                "MILLRACE_JAVA_OPTS=-agentlib:jdwp=transport=dt_socket,server=y,suspend=n,quiet=y,address=127.0.0.1:"
                        + port);
    }

    private static VirtualMachine attach(int port) throws IOException, IllegalConnectorArgumentsException {
        AttachingConnector connector = Bootstrap.virtualMachineManager().attachingConnectors().stream()
                .filter(one -> one.name().equals("com.sun.jdi.SocketAttach"))
                .findAny()
                .orElseThrow();
        Map<String, Connector.Argument> arguments = connector.defaultArguments();
        Objects.requireNonNull(arguments.get("hostname")).setValue("127.0.0.1");
        Objects.requireNonNull(arguments.get("port")).setValue(Integer.toString(port));
        return connector.attach(arguments);
    }

    private void set(ReferenceType type) {
        List<Method> found = type.methodsByName(method);
        assertThat(found).as("methods named %s in %s", method, type.name()).hasSize(1);
        enable(type.virtualMachine()
                .eventRequestManager()
                .createBreakpointRequest(found.get(0).location()));
    }

    private static void enable(EventRequest request) {
        request.setSuspendPolicy(EventRequest.SUSPEND_EVENT_THREAD);
        request.enable();
    }

    /** Returns whether a thread has reached the method since the last call. Must be called until it has. */
    public boolean isReached() throws InterruptedException {
        for (VirtualMachine broker : brokers) {
            EventSet events = broker.eventQueue().remove(1);
            if (events != null) {
                for (Event event : events) {
                    if (event instanceof BreakpointEvent) {
                        return true;
                    } else if (event instanceof ClassPrepareEvent loaded) {
                        set(loaded.referenceType());
                    }
                }
                events.resume();
            }
        }
        return false;
    }

    @Override
    public void close() {
        for (VirtualMachine broker : brokers) {
            try {
                broker.dispose();
            } catch (VMDisconnectedException expected) {
                // The test has killed this broker.
            }
        }
    }
}
