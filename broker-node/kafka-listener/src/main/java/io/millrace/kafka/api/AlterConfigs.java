package io.millrace.kafka.api;

import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.settings.Shown;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.AlterConfigsRequestData;
import org.apache.kafka.common.message.AlterConfigsRequestData.AlterableConfig;
import org.apache.kafka.common.message.AlterConfigsResponseData;
import org.apache.kafka.common.message.AlterConfigsResponseData.AlterConfigsResourceResponse;
import org.jspecify.annotations.Nullable;

/** Replaces all settings of topics: those that a request leaves out return to their defaults. */
record AlterConfigs(KafkaCore core) implements Api.Handler<AlterConfigsRequestData> {
    @Override
    public CompletableFuture<AlterConfigsResponseData> answer(AlterConfigsRequestData request, Call call) {
        return core.call(request.resources().size(), () -> {
            List<SettingChanges.Wanted> wanted = request.resources().stream()
                    .map(one -> new SettingChanges.Wanted(
                            one.resourceType(), one.resourceName(), current -> replaced(current, one.configs())))
                    .toList();
            return new AlterConfigsResponseData()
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

    private static Map<String, @Nullable String> replaced(
            SortedMap<String, Shown> current, Iterable<AlterableConfig> wanted) {
        Map<String, @Nullable String> next = new HashMap<>();
        current.values().stream().filter(Shown::isSet).forEach(setting -> next.put(setting.name(), null));
        wanted.forEach(config -> next.put(config.name(), config.value()));
        return next;
    }
}
