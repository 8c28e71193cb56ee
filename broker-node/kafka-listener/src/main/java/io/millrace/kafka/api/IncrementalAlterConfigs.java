package io.millrace.kafka.api;

import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.message.RefusalException;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.settings.SettingType;
import io.millrace.kafka.settings.Shown;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData;
import org.apache.kafka.common.message.IncrementalAlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData;
import org.apache.kafka.common.message.IncrementalAlterConfigsResponseData.AlterConfigsResourceResponse;
import org.jspecify.annotations.Nullable;

/** Changes some settings of topics, and leaves the others as they are. */
record IncrementalAlterConfigs(KafkaCore core) implements Api.Handler<IncrementalAlterConfigsRequestData> {
    private static final int SET = 0;
    private static final int DELETE = 1;
    private static final int APPEND = 2;
    private static final int SUBTRACT = 3;

    @Override
    public CompletableFuture<IncrementalAlterConfigsResponseData> answer(
            IncrementalAlterConfigsRequestData request, Call call) {
        return core.call(request.resources().size(), () -> {
            List<SettingChanges.Wanted> wanted = request.resources().stream()
                    .map(one -> new SettingChanges.Wanted(
                            one.resourceType(), one.resourceName(), current -> changed(current, one.configs())))
                    .toList();
            return new IncrementalAlterConfigsResponseData()
                    .setResponses(new SettingChanges(core, call, request.validateOnly())
                            .change(wanted).stream()
                                    .map(result -> new AlterConfigsResourceResponse()
                                            .setErrorCode(result.error())
                                            .setErrorMessage(result.message())
                                            .setResourceType(result.type())
                                            .setResourceName(result.name()))
                                    .toList());
        });
    }

    private static Map<String, @Nullable String> changed(
            SortedMap<String, Shown> current, Iterable<AlterableConfig> wanted) throws RefusalException {
        Map<String, @Nullable String> next = new HashMap<>();
        for (AlterableConfig config : wanted) {
            if (next.containsKey(config.name())) {
                throw refusal(KafkaError.INVALID_REQUEST, config, "the config appears more than once in the request.");
            }
            next.put(config.name(), value(current.get(config.name()), config));
        }
        return next;
    }

    /** Returns the new value of a setting; null: the default. */
    private static @Nullable String value(@Nullable Shown current, AlterableConfig wanted) throws RefusalException {
        if (wanted.configOperation() == DELETE) {
            return null;
        }
        if (wanted.value() == null) {
            throw refusal(KafkaError.INVALID_REQUEST, wanted, "the value is missing.");
        }
        return switch (wanted.configOperation()) {
            case SET -> wanted.value();
            case APPEND, SUBTRACT -> list(current, wanted);
            default ->
                throw refusal(
                        KafkaError.INVALID_REQUEST,
                        wanted,
                        "unknown config operation " + wanted.configOperation() + ".");
        };
    }

    private static String list(@Nullable Shown current, AlterableConfig wanted) throws RefusalException {
        if (current == null || current.type() != SettingType.LIST) {
            throw refusal(KafkaError.INVALID_CONFIG, wanted, "APPEND and SUBTRACT are allowed only for list configs.");
        }
        Set<String> all = new LinkedHashSet<>(SettingType.elements(current.value()));
        SettingType.elements(wanted.value()).forEach(wanted.configOperation() == APPEND ? all::add : all::remove);
        return String.join(",", all);
    }

    private static RefusalException refusal(short error, AlterableConfig config, String why) {
        return new RefusalException(error, config.name() + ": " + why);
    }
}
