package io.millrace.broker.start;

import com.google.common.net.InetAddresses;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.config.Security;
import io.millrace.broker.config.Setting;
import io.millrace.broker.config.Settings;
import io.millrace.broker.frontend.OpenPort;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.ops.BuildVersion;
import io.millrace.management.BrokerDetails;
import io.millrace.schemas.rest.RegistryApi;
import java.util.List;

/** Describes this broker for operators, and for applications that look for its addresses. */
record OwnDetails(Host host, List<OpenPort> ports, BrokerEntry entry) {
    BrokerDetails describe() {
        return new BrokerDetails(
                entry.id(),
                BuildVersion.text(),
                host.environment().time().millis(),
                host.tls().isRequired(),
                List.of(
                        listener("grpc", Settings.LISTEN_PORT),
                        listener("http", Settings.HTTP_PORT),
                        listener("kafka", Settings.KAFKA_PORT),
                        listener("kafka-outside", Settings.KAFKA_OUTSIDE_PORT),
                        listener("amqp", Settings.AMQP_PORT),
                        listener("management", Settings.AMQP_MANAGEMENT_PORT),
                        listener(RegistryApi.PORT_NAME, Settings.SCHEMA_REGISTRY_PORT)),
                Security.resolved(host.config(), host.tls().level()).shown());
    }

    private BrokerDetails.Listener listener(String name, Setting<Integer> setting) {
        BrokerEntry.Listener advertised = setting.equals(Settings.LISTEN_PORT) ? entry.client() : entry.listener(name);
        if (advertised != null) {
            return new BrokerDetails.Listener(name, advertised.host(), advertised.port(), setting.key());
        }
        return ports.stream()
                .filter(port -> port.name().equals(name))
                .findFirst()
                .map(port -> new BrokerDetails.Listener(name, reachedAt(port.host()), port.number(), setting.key()))
                .orElse(new BrokerDetails.Listener(name, "", 0, setting.key()));
    }

    private String reachedAt(String bound) {
        BrokerConfig.Listen listen = host.config().listen();
        boolean isWildcard = InetAddresses.isInetAddress(bound)
                && InetAddresses.forString(bound).isAnyLocalAddress();
        return isWildcard || bound.equals(listen.host()) ? listen.reachedAt() : bound;
    }
}
