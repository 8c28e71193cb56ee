package io.millrace.broker.manage;

import com.google.common.base.Ascii;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.TopicConfig;
import io.millrace.broker.metadata.topic.Topics;
import io.millrace.broker.name.TopicName;
import io.millrace.error.Fault;
import io.millrace.protocol.Faults;
import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/** The items of the section {@code topics} in a definitions file. The resource of a fault is the field. Pure. */
final class TopicFormat {
    private static final List<String> FIELDS =
            List.of("name", "vhost", "partitions", "replication", "placement", "config");

    private TopicFormat() {}

    static Topics.Request topic(JsonFields json) {
        for (String field : json.values().keySet()) {
            if (!FIELDS.contains(field)) {
                throw Faults.invalid(
                        field,
                        "A topic has no field '" + Ascii.truncate(field, 64, "...") + "'. Use "
                                + String.join(", ", FIELDS) + ".");
            }
        }
        Map<String, String> config = new TreeMap<>();
        json.table("config").forEach((key, value) -> config.put(key, setting(key, value)));
        Placement placement = json.has("placement")
                ? Placement.valueOf(Ascii.toUpperCase(json.choice("placement", "ranges", "modulo", "client")))
                : null;
        return new Topics.Request(
                json.text("name"), count(json, "partitions"), count(json, "replication"), placement, config, "");
    }

    private static int count(JsonFields json, String field) {
        if (json.number(field, 1) < 1) {
            throw Faults.invalid(field, "'" + field + "' must be at least 1. Omit it for the default.");
        }
        return json.number(field, 0);
    }

    /** Converters from YAML write large integers with an exponent, and {@code on} and {@code off} as booleans. */
    private static String setting(String key, @Nullable Object value) {
        if (value instanceof Double number && Double.isFinite(number)) {
            return BigDecimal.valueOf(number).stripTrailingZeros().toPlainString();
        }
        if (value instanceof Boolean isOn) {
            return isOn ? "on" : "off";
        }
        if (value instanceof String || value instanceof Long) {
            return value.toString();
        }
        throw Faults.invalid("config/" + key, "The value of a topic setting must be a string or a number.");
    }

    /** Makes the checks that need no cluster. */
    static void check(Topics.Request topic, int maxBatchBytes) {
        Fault fault = TopicName.fault(topic.name());
        if (fault != null) {
            throw Faults.invalid("name", fault.message());
        }
        topic.config().forEach((key, value) -> {
            var _ = TopicConfig.parse("config/" + key, Map.of(key, value), maxBatchBytes);
        });
    }
}
