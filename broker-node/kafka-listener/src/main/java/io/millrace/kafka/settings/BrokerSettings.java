package io.millrace.kafka.settings;

import static io.millrace.kafka.settings.SettingType.BOOLEAN;
import static io.millrace.kafka.settings.SettingType.INT;
import static io.millrace.kafka.settings.SettingType.LONG;
import static io.millrace.kafka.settings.SettingType.STRING;

import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.kafka.group.state.ConsumerGroup;
import io.millrace.kafka.settings.Shown.Source;
import io.millrace.kafka.settings.Shown.Synonym;
import io.millrace.text.Addresses;
import java.util.List;
import java.util.SortedMap;
import java.util.TreeMap;

/** The settings of a broker that have a meaning in Kafka, by Kafka's names. Pure. */
public final class BrokerSettings {
    private final SortedMap<String, Shown> all;

    private BrokerSettings(SortedMap<String, Shown> topicDefaults) {
        this.all = new TreeMap<>(topicDefaults);
    }

    /**
     * @param self this broker
     * @param listener at which the client reaches this broker
     * @param replication of all topics
     */
    public static SortedMap<String, Shown> of(
            BrokerConfig config,
            BrokerEntry self,
            BrokerEntry.Listener listener,
            int replication,
            TopicSettings topics) {
        BrokerSettings settings = new BrokerSettings(topics.defaults());
        String protocol = config.tls().security().isLoginRequired() ? "SASL_SSL" : "PLAINTEXT";
        String address = protocol + "://" + Addresses.format(listener.host(), listener.port());
        settings.add("advertised.listeners", STRING, address);
        settings.add("auto.create.topics.enable", BOOLEAN, config.kafka().createsTopics());
        settings.add("broker.id", INT, self.id());
        if (!self.rack().isEmpty()) {
            settings.add("broker.rack", STRING, self.rack());
        }
        settings.add("connections.max.idle.ms", LONG, config.kafka().idleTime().toMillis());
        settings.add("default.replication.factor", INT, replication);
        settings.add("delete.topic.enable", BOOLEAN, true);
        settings.add(
                "group.initial.rebalance.delay.ms",
                INT,
                config.kafka().groups().initialDelay().toMillis());
        settings.add("group.consumer.heartbeat.interval.ms", INT, ConsumerGroup.HEARTBEAT_MILLIS);
        settings.add("group.consumer.session.timeout.ms", INT, ConsumerGroup.SESSION_MILLIS);
        settings.add("group.max.size", INT, config.kafka().groups().maxMembers());
        settings.add("listeners", STRING, protocol + "://:" + listener.port());
        settings.add("node.id", INT, self.id());
        settings.add("num.partitions", INT, config.defaults().kafkaPartitions());
        return settings.all;
    }

    private void add(String name, SettingType type, Object value) {
        String text = value.toString();
        all.put(name, new Shown(name, text, type, Source.BROKER, List.of(new Synonym(name, text, Source.BROKER))));
    }
}
