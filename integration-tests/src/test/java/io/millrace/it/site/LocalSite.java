package io.millrace.it.site;

import com.google.common.io.MoreFiles;
import io.millrace.broker.fixture.SecuredBroker;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.ClientConfig;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.TlsConfig;
import io.millrace.testing.FreePorts;
import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/** A site of one standalone broker in this process. */
final class LocalSite extends Site {
    /** With this setting, the client and the commands log in with the broker's admin token. */
    static final String SECURED = "security=on";

    private final List<Integer> ports = FreePorts.take(3);
    private final String[] settings;
    private @Nullable TestBroker broker;
    private @Nullable MillraceClient client;

    LocalSite(Path home, String name, String... settings) {
        super(home, name);
        this.settings = settings;
        writeSourceFile("");
        start();
    }

    void start() {
        broker = TestBroker.start(
                data(),
                TestBroker.concat(
                        settings,
                        "listen.port=" + ports.get(0),
                        "kafka.port=" + ports.get(1),
                        "amqp.port=" + amqpPort(),
                        "amqp.management-port=-1",
                        "stop.grace=0s",
                        sourcesSetting()));
        ClientConfig.Builder config = ClientConfig.builder().bootstrap(address());
        if (isSecured()) {
            config.tls(TlsConfig.of(authorities())).token(SecuredBroker.adminToken(data()));
        }
        client = Millrace.connect(config.build());
    }

    TestBroker broker() {
        return Objects.requireNonNull(broker);
    }

    /** Starts a new, empty cluster at the same address. */
    void replace() throws IOException {
        close();
        MoreFiles.deleteRecursively(data());
        start();
    }

    private boolean isSecured() {
        return List.of(settings).contains(SECURED);
    }

    Path data() {
        return home.resolve(name);
    }

    int amqpPort() {
        return ports.get(2);
    }

    Path authorities() {
        return data().resolve("tls/ca.pem");
    }

    @Override
    Map<String, String> environment() {
        return isSecured() ? Map.of("MILLRACE_DATA_DIRECTORY", data().toString()) : Map.of();
    }

    @Override
    String address() {
        return "127.0.0.1:" + ports.get(0);
    }

    @Override
    String kafkaAddress() {
        return "127.0.0.1:" + ports.get(1);
    }

    @Override
    MillraceClient client() {
        return Objects.requireNonNull(client);
    }

    @Override
    public void close() {
        if (client != null && broker != null) {
            client.close();
            broker.close();
        }
        client = null;
        broker = null;
    }
}
