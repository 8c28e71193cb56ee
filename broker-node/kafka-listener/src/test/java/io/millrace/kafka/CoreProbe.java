package io.millrace.kafka;

import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.config.Setting;
import io.millrace.broker.config.Settings;
import io.millrace.broker.core.Core;
import io.millrace.broker.frontend.FrontEnd;
import io.millrace.broker.frontend.FrontEndContext;
import io.millrace.broker.frontend.FrontEndFactory;
import io.millrace.broker.frontend.OpenPort;
import io.millrace.broker.metadata.image.BrokerEntry;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;

/** A front-end without a port, which gives tests the core of a running broker. Thread safe. */
public final class CoreProbe implements FrontEndFactory {
    private static final Map<Integer, Core> BY_KAFKA_PORT = new ConcurrentHashMap<>();

    static Core of(KafkaBroker broker) {
        return Objects.requireNonNull(BY_KAFKA_PORT.get(broker.port()));
    }

    @Override
    public boolean isWanted(BrokerConfig config) {
        return config.kafka().port().isRequired();
    }

    @Override
    public Setting<Integer> port() {
        return Settings.KAFKA_PORT;
    }

    @Override
    public FrontEnd start(BrokerConfig config, Core core, FrontEndContext around) {
        BY_KAFKA_PORT.put(config.kafka().port().number(), core);
        return new FrontEnd() {
            @Override
            public List<BrokerEntry.Listener> listeners() {
                return List.of();
            }

            @Override
            public List<OpenPort> ports() {
                return List.of();
            }

            @Override
            public void stop(Duration grace) {
                BY_KAFKA_PORT.remove(config.kafka().port().number());
            }
        };
    }
}
