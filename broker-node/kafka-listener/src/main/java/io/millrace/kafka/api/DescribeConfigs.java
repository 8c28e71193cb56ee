package io.millrace.kafka.api;

import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.BrokerEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.message.RefusalException;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.settings.BrokerSettings;
import io.millrace.kafka.settings.Shown;
import io.millrace.kafka.settings.TopicSettings;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import org.apache.kafka.common.message.DescribeConfigsRequestData;
import org.apache.kafka.common.message.DescribeConfigsRequestData.DescribeConfigsResource;
import org.apache.kafka.common.message.DescribeConfigsResponseData;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResourceResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsResult;
import org.apache.kafka.common.message.DescribeConfigsResponseData.DescribeConfigsSynonym;

/**
 * Returns the settings of topics, groups and this broker under Kafka's names. A resource that the request repeats is
 * described once, with all keys that were requested for it.
 */
record DescribeConfigs(KafkaCore core) implements Api.Handler<DescribeConfigsRequestData> {
    static final byte TOPIC = 2;
    static final byte BROKER = 4;

    /** About the number of settings of a resource. */
    private static final int SETTINGS = 40;

    @Override
    public CompletableFuture<DescribeConfigsResponseData> answer(DescribeConfigsRequestData request, Call call) {
        GroupConfigs groups = new GroupConfigs(core, call, core.deadline(0));
        Supplier<DescribeConfigsResponseData> response = () -> {
            Map<String, List<DescribeConfigsResource>> distinct = request.resources().stream()
                    .collect(Collectors.groupingBy(
                            one -> one.resourceType() + " " + one.resourceName(),
                            LinkedHashMap::new,
                            Collectors.toList()));
            Described described = new Described(request.includeSynonyms());
            return new DescribeConfigsResponseData()
                    .setResults(distinct.values().stream()
                            .map(same -> describe(call, same, described, groups))
                            .toList());
        };
        return request.resources().stream().anyMatch(one -> one.resourceType() == GroupConfigs.TYPE)
                ? core.call(request.resources().size(), response)
                : core.build((long) SETTINGS * request.resources().size(), response);
    }

    /** @param same the items of the request for one resource */
    private DescribeConfigsResult describe(
            Call call, List<DescribeConfigsResource> same, Described described, GroupConfigs groups) {
        String name = same.get(0).resourceName();
        byte type = same.get(0).resourceType();
        DescribeConfigsResult result =
                new DescribeConfigsResult().setResourceType(type).setResourceName(name);
        RefusalException refusal;
        try {
            List<DescribeConfigsResourceResult> all = switch (type) {
                case TOPIC -> described.topic(topic(call, name), core.settings());
                case GroupConfigs.TYPE -> described.settings(groups.describe(name), false);
                case BROKER -> described.settings(broker(call, name), true);
                default ->
                    throw new RefusalException(
                            KafkaError.INVALID_REQUEST, "Only topic, group and broker configs can be described.");
            };
            return result.setConfigs(requested(all, same));
        } catch (FaultException e) {
            refusal = RefusalException.of(name, e.fault());
        } catch (RefusalException e) {
            refusal = e;
        }
        return result.setErrorCode(refusal.error()).setErrorMessage(refusal.getMessage());
    }

    /** An item without keys requests all settings. */
    private static List<DescribeConfigsResourceResult> requested(
            List<DescribeConfigsResourceResult> all, List<DescribeConfigsResource> items) {
        Set<String> keys = new HashSet<>();
        for (DescribeConfigsResource item : items) {
            if (item.configurationKeys() == null || item.configurationKeys().isEmpty()) {
                return all;
            }
            keys.addAll(item.configurationKeys());
        }
        return all.stream().filter(setting -> keys.contains(setting.name())).toList();
    }

    /** @param id empty: the settings that all brokers of the cluster share */
    private Collection<Shown> broker(Call call, String id) throws RefusalException {
        if (!call.caller().mayOrReport(Operation.DESCRIBE_CONFIGS, Resource.CLUSTER)) {
            throw new RefusalException(
                    KafkaError.CLUSTER_AUTHORIZATION_FAILED,
                    "The user is not authorized to describe the cluster's configs.");
        }
        if (id.isEmpty()) {
            return core.settings().defaults().values().stream()
                    .filter(setting -> setting.source() == Shown.Source.CLUSTER)
                    .toList();
        }
        int own = core.config().cluster().brokerId();
        if (!id.equals(Integer.toString(own))) {
            throw new RefusalException(
                    KafkaError.INVALID_REQUEST,
                    "This is broker " + own + ". To describe the configs of broker " + id
                            + ", send the request to that broker.");
        }
        BrokerEntry self = core.image().brokers().get(own);
        BrokerEntry.Listener listener = core.address(own);
        if (self == null || listener == null) {
            throw new RefusalException(KafkaError.REQUEST_TIMED_OUT, "The broker is not registered yet. Try again.");
        }
        return BrokerSettings.of(core.config(), self, listener, core.image().replication(), core.settings())
                .values();
    }

    /** Returns a topic, also one that is being created: clients describe what another one has just created. */
    private Topic topic(Call call, String name) {
        call.caller().requireTopic(Operation.DESCRIBE_CONFIGS, name);
        KafkaCore.requireLegal(call, Operation.DESCRIBE_CONFIGS, name);
        Topic known = core.core().partitions().anyTopic(call.caller(), name);
        return known.state() == Topic.State.CREATING
                ? known
                : core.core().partitions().topic(call.caller(), name);
    }

    /** Builds the settings of one response. Topics with the same settings share them, which saves most of its memory. */
    private static final class Described {
        private final boolean withSynonyms;
        private final Map<List<Map<String, String>>, List<DescribeConfigsResourceResult>> known = new HashMap<>();

        Described(boolean withSynonyms) {
            this.withSynonyms = withSynonyms;
        }

        List<DescribeConfigsResourceResult> topic(Topic topic, TopicSettings settings) {
            return known.computeIfAbsent(
                    List.of(topic.config(), topic.foreignConfig()),
                    set -> settings(settings.shown(topic).values(), false));
        }

        List<DescribeConfigsResourceResult> settings(Collection<Shown> settings, boolean isReadOnly) {
            return settings.stream()
                    .map(setting -> new DescribeConfigsResourceResult()
                            .setName(setting.name())
                            .setValue(setting.value())
                            .setReadOnly(isReadOnly)
                            .setConfigSource(setting.source().code())
                            .setConfigType(setting.type().code())
                            .setSynonyms(withSynonyms ? synonyms(setting) : List.of()))
                    .toList();
        }

        private static List<DescribeConfigsSynonym> synonyms(Shown setting) {
            return setting.synonyms().stream()
                    .map(one -> new DescribeConfigsSynonym()
                            .setName(one.name())
                            .setValue(one.value())
                            .setSource(one.source().code()))
                    .toList();
        }
    }
}
