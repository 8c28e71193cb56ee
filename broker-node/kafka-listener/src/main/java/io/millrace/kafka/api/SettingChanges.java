package io.millrace.kafka.api;

import com.google.common.collect.Maps;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicChanges;
import io.millrace.broker.metadata.routing.ItemResult;
import io.millrace.broker.metadata.topic.Topics;
import io.millrace.error.Fault;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.message.Distinct;
import io.millrace.kafka.api.message.RefusalException;
import io.millrace.kafka.api.message.TopicBatch;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.settings.Shown;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.SortedMap;
import org.jspecify.annotations.Nullable;

/** Changes the settings of topics and groups, for both APIs that do so. */
record SettingChanges(KafkaCore core, Call call, boolean validateOnly)
        implements TopicBatch<SettingChanges.Wanted, Topics.SettingsChange, SettingChanges.Result> {
    /** A resource of a request. */
    record Wanted(byte type, String name, Edit edit) {}

    interface Edit {
        /** Returns the new values of a topic's settings by Kafka's names; null: the default. */
        Map<String, @Nullable String> apply(SortedMap<String, Shown> current) throws RefusalException;
    }

    /** @param message null: the change was made */
    record Result(
            byte type, String name, short error, @Nullable String message) {}

    /** Changes the settings of resources, and blocks until it is done. */
    List<Result> change(List<Wanted> resources) {
        Distinct<Wanted> all = distinct(resources);
        Iterator<Result> others = run(distinct(resources.stream()
                        .filter(one -> one.type() != GroupConfigs.TYPE && one.type() != DescribeConfigs.BROKER)
                        .toList()))
                .iterator();
        GroupConfigs groups = new GroupConfigs(core, call, core.deadline(0));
        List<Result> results = new ArrayList<>();
        for (Wanted one : all.items()) {
            results.add(
                    switch (one.type()) {
                        case GroupConfigs.TYPE -> change(one, all, () -> groups.alter(one, validateOnly));
                        case DescribeConfigs.BROKER -> change(one, all, () -> requireNoChangeOfBroker(one));
                        default -> others.next();
                    });
        }
        return results;
    }

    private static Distinct<Wanted> distinct(List<Wanted> resources) {
        return new Distinct<>(resources, wanted -> wanted.type() + " " + wanted.name());
    }

    private interface Change {
        void run() throws RefusalException;
    }

    private Result change(Wanted wanted, Distinct<Wanted> all, Change change) {
        if (all.isRepeated(wanted)) {
            return failed(wanted, RefusalException.repeated());
        }
        try {
            change.run();
            return new Result(wanted.type(), wanted.name(), KafkaError.NONE, null);
        } catch (RefusalException e) {
            return failed(wanted, e);
        }
    }

    /** Accepts only the deletion of configs that are not set, with which tools remove their replication throttles. */
    private void requireNoChangeOfBroker(Wanted wanted) throws RefusalException {
        if (!call.caller().mayOrReport(Operation.ALTER_CONFIGS, Resource.CLUSTER)) {
            throw new RefusalException(
                    KafkaError.CLUSTER_AUTHORIZATION_FAILED,
                    "The user is not authorized to alter the cluster's configs.");
        }
        SortedMap<String, Shown> set = Maps.filterValues(
                core.settings().defaults(), one -> wanted.name().isEmpty() && one.source() == Shown.Source.CLUSTER);
        Map<String, @Nullable String> next = wanted.edit().apply(set);
        // An AlterConfigs request without configs would delete all that are set.
        if (next.values().stream().anyMatch(Objects::nonNull)
                || (next.isEmpty() ? !set.isEmpty() : !Collections.disjoint(next.keySet(), set.keySet()))) {
            throw readOnly();
        }
    }

    private static RefusalException readOnly() {
        return new RefusalException(
                KafkaError.INVALID_REQUEST,
                "Only topic and group configs can be altered. To change a broker setting, edit the broker's"
                        + " configuration file.");
    }

    /** @param values by Kafka's names; null: the default */
    static TopicChanges.Settings translate(KafkaCore core, Map<String, @Nullable String> values)
            throws RefusalException {
        try {
            return core.settings().wanted(values);
        } catch (IllegalArgumentException e) {
            throw new RefusalException(KafkaError.INVALID_CONFIG, String.valueOf(e.getMessage()));
        }
    }

    @Override
    public Topics.SettingsChange check(Wanted wanted) throws RefusalException {
        if (wanted.type() != DescribeConfigs.TOPIC) {
            throw readOnly();
        }
        Topic topic = core.core().partitions().topic(call.caller(), wanted.name());
        TopicChanges.Settings change =
                translate(core, wanted.edit().apply(core.settings().shown(topic)));
        return new Topics.SettingsChange(wanted.name(), change);
    }

    @Override
    public List<ItemResult<Topic>> execute(List<Topics.SettingsChange> changes) {
        return core.core().topics().alterAll(call.caller(), changes, validateOnly, core.deadline(0));
    }

    @Override
    public RefusalException refusal(Wanted wanted, Fault fault) {
        return RefusalException.of(wanted.name(), fault);
    }

    @Override
    public Result succeeded(Wanted wanted, Topic topic) {
        return new Result(wanted.type(), wanted.name(), KafkaError.NONE, null);
    }

    @Override
    public Result failed(Wanted wanted, RefusalException refusal) {
        return new Result(wanted.type(), wanted.name(), refusal.error(), refusal.getMessage());
    }
}
