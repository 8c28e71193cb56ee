package io.millrace.testkit;

import static java.util.Objects.requireNonNull;

import io.millrace.client.MillraceClient;
import org.junit.jupiter.api.extension.ExtensionContext;
import org.junit.jupiter.api.extension.ExtensionContext.Namespace;
import org.junit.jupiter.api.extension.ExtensionContext.Store;
import org.junit.jupiter.api.extension.ParameterContext;
import org.junit.jupiter.api.extension.ParameterResolver;

/**
 * A JUnit extension that runs a real broker and injects a {@link Sandbox}, its {@link MillraceClient} or the
 * {@link TestClock} as test parameters:
 *
 * <pre>{@code
 *
 * @ExtendWith(MillraceExtension.class)
 * class BillingTest {
 *     @Test
 *     void billsEveryOrder(Sandbox millrace) {
 *         String orders = millrace.topic("orders");
 *         ...
 *     }
 * }
 * }</pre>
 *
 * <p>The broker runs in this JVM from the first test that needs it until all tests have finished. Each test gets its
 * own sandbox, except that a sandbox injected into {@code @BeforeAll} is shared by the whole class.
 */
public final class MillraceExtension implements ParameterResolver {
    private static final Namespace NAMESPACE = Namespace.create(MillraceExtension.class);

    @Override
    public boolean supportsParameter(ParameterContext parameter, ExtensionContext context) {
        Class<?> type = parameter.getParameter().getType();
        return type == Sandbox.class || type == MillraceClient.class || type == TestClock.class;
    }

    @Override
    @SuppressWarnings("deprecation") // JUnit 5 does not have the newer names.
    public Object resolveParameter(ParameterContext parameter, ExtensionContext context) {
        BrokerResource shared = requireNonNull(context.getRoot()
                .getStore(NAMESPACE)
                .getOrComputeIfAbsent(
                        BrokerResource.class,
                        once -> new BrokerResource(new LocalBroker(System.getProperty("os.name", ""))),
                        BrokerResource.class));
        Sandbox sandbox = requireNonNull(context.getStore(NAMESPACE)
                        .getOrComputeIfAbsent(
                                SandboxResource.class,
                                any -> new SandboxResource(shared.broker().sandbox()),
                                SandboxResource.class))
                .sandbox();
        Class<?> type = parameter.getParameter().getType();
        if (type == MillraceClient.class) {
            return sandbox.client();
        }
        return type == TestClock.class ? sandbox.clock() : sandbox;
    }

    /** Closed by JUnit together with its store; before version 5.13, JUnit closes only values of this type. */
    @SuppressWarnings("deprecation")
    private record BrokerResource(LocalBroker broker) implements Store.CloseableResource, AutoCloseable {
        @Override
        public void close() {
            broker.close();
        }
    }

    @SuppressWarnings("deprecation")
    private record SandboxResource(Sandbox sandbox) implements Store.CloseableResource, AutoCloseable {
        @Override
        public void close() {
            sandbox.close();
        }
    }
}
