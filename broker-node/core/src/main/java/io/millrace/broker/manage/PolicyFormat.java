package io.millrace.broker.manage;

import io.millrace.broker.name.Namespace;
import io.millrace.management.PolicyDefinition;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** The JSON form of policies, in RabbitMQ's definitions files and in its HTTP API. The maps are mutable. Pure. */
public final class PolicyFormat {
    private PolicyFormat() {}

    public static PolicyDefinition policy(PolicyDefinition.Kind kind, String name, JsonFields json) {
        return new PolicyDefinition(
                kind,
                name,
                json.text("pattern"),
                json.text("apply-to", "all"),
                json.number("priority", 0),
                json.table("definition"));
    }

    /** As {@link #policy}, but translates some syntax of RabbitMQ's regular expressions that brokers do not store. */
    static PolicyDefinition imported(PolicyDefinition.Kind kind, String name, JsonFields json) {
        PolicyDefinition policy = policy(kind, name, json);
        return new PolicyDefinition(
                kind,
                name,
                PcreSyntax.translate(policy.pattern()),
                policy.applyTo(),
                policy.priority(),
                policy.definition());
    }

    public static Map<String, @Nullable Object> json(Namespace namespace, PolicyDefinition policy) {
        Map<String, @Nullable Object> json = new HashMap<>();
        json.put("vhost", namespace.vhost());
        json.put("name", policy.name());
        json.put("pattern", policy.pattern());
        json.put("apply-to", policy.applyTo());
        json.put("priority", policy.priority());
        json.put("definition", policy.definition());
        return json;
    }
}
