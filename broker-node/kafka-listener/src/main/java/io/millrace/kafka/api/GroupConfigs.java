package io.millrace.kafka.api;

import io.millrace.broker.group.GroupSetting;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.message.RefusalException;
import io.millrace.kafka.fault.ErrorTable;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.settings.SettingType;
import io.millrace.kafka.settings.Shown;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;

/** Reads and changes the settings of groups for the config APIs. Calls block. */
record GroupConfigs(KafkaCore core, Call call, long deadlineNanos) {
    static final byte TYPE = 32;

    Collection<Shown> describe(String group) throws RefusalException {
        try {
            return shown(group).values();
        } catch (FaultException e) {
            throw refusal(e.fault());
        }
    }

    void alter(SettingChanges.Wanted wanted, boolean validateOnly) throws RefusalException {
        try {
            core.core()
                    .groups()
                    .settings()
                    .alter(
                            call.caller(),
                            wanted.name(),
                            wanted.edit().apply(shown(wanted.name())),
                            validateOnly,
                            deadlineNanos);
        } catch (FaultException e) {
            throw refusal(e.fault());
        }
    }

    private SortedMap<String, Shown> shown(String group) {
        Map<String, String> set = core.core().groups().settings().get(call.caller(), group, deadlineNanos);
        SortedMap<String, Shown> all = new TreeMap<>();
        for (GroupSetting one : GroupSetting.values()) {
            Shown.Source source = set.containsKey(one.key()) ? Shown.Source.GROUP : Shown.Source.DEFAULT;
            all.put(
                    one.key(),
                    new Shown(
                            one.key(),
                            one.in(set),
                            one.isNumber()
                                    ? SettingType.INT
                                    : one.isBoolean() ? SettingType.BOOLEAN : SettingType.STRING,
                            source,
                            List.of(new Shown.Synonym(one.key(), one.in(set), source))));
        }
        return all;
    }

    private static RefusalException refusal(Fault fault) {
        short error = switch (fault.code()) {
            case NOT_AUTHORIZED -> KafkaError.GROUP_AUTHORIZATION_FAILED;
            case INVALID_GROUP_NAME, UNSUPPORTED_VERSION -> KafkaError.INVALID_REQUEST;
            default -> ErrorTable.code(fault.code(), ErrorTable.Family.ADMIN, false);
        };
        return new RefusalException(error, fault.message());
    }
}
