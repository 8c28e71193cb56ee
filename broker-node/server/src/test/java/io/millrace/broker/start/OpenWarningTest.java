package io.millrace.broker.start;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.cluster.SecurityLevel;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.config.ConfigLoader;
import io.millrace.broker.frontend.OpenPort;
import java.util.List;
import org.junit.jupiter.api.Test;

/** Which brokers warn that they are open, and which ones do so each hour. */
class OpenWarningTest {
    private static BrokerConfig config(String... settings) {
        ConfigLoader loader = new ConfigLoader(2, 256L << 20);
        loader.set("data-directory=data");
        List.of(settings).forEach(loader::set);
        return loader.load();
    }

    private static OpenWarning warning(String host, String security, SecurityLevel level) {
        return new OpenWarning(
                config("listen.host=" + host, "security=" + security),
                level,
                false,
                List.of(new OpenPort("grpc", host, 7070), new OpenPort("http", host, 7071)));
    }

    @Test
    void warnsIfOnlyThePortOfAnotherProtocolIsExposed() {
        List<OpenPort> ports = List.of(new OpenPort("grpc", "127.0.0.1", 7070), new OpenPort("amqp", "0.0.0.0", 5672));
        OpenWarning warning = new OpenWarning(config(), SecurityLevel.OPEN, false, ports);
        assertThat(warning.isNecessary()).isTrue();
    }

    @Test
    void repeatsItWhereTheConfigurationKeepsTheBrokerOpen() {
        assertThat(warning("0.0.0.0", "off", SecurityLevel.OPEN).isRepeated()).isTrue();
        assertThat(warning("0.0.0.0", "brokers", SecurityLevel.BROKERS).isNecessary())
                .isTrue();
        assertThat(warning("0.0.0.0", "brokers", SecurityLevel.BROKERS).isRepeated())
                .isFalse();
    }

    @Test
    void saysNothingOnLoopbackOrWhereClientsLogIn() {
        assertThat(warning("127.0.0.1", "off", SecurityLevel.OPEN).isNecessary())
                .isFalse();
        assertThat(warning("0.0.0.0", "on", SecurityLevel.ALL).isNecessary()).isFalse();
        assertThat(warning("0.0.0.0", "brokers", SecurityLevel.BROKERS).isNecessary())
                .isTrue();
    }
}
