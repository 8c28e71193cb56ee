package io.millrace.schemas.rest;

import io.millrace.broker.http.HttpRoutes;
import io.millrace.broker.manage.JsonFields;
import io.millrace.schemas.registry.SchemaCatalog;
import io.millrace.schemas.registry.SchemaRegistry;
import io.millrace.schemas.state.Compatibility;
import io.millrace.schemas.state.Mode;
import io.millrace.schemas.state.RegistryError;
import io.millrace.schemas.state.RegistryState;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** The paths for the compatibility level and the mode, of the registry and of subjects. */
record SettingEndpoints(SchemaRegistry registry) {
    void addTo(HttpRoutes<Function<RegistryRequest, Object>> routes) {
        for (String scope : List.of("", "/:subject")) {
            routes.add("GET", "config" + scope, this::level);
            routes.add("PUT", "config" + scope, this::setLevel);
            routes.add("DELETE", "config" + scope, this::removeLevel);
            routes.add("GET", "mode" + scope, this::mode);
            routes.add("PUT", "mode" + scope, this::setMode);
            routes.add("DELETE", "mode" + scope, this::removeMode);
        }
    }

    private Object level(RegistryRequest request) {
        SchemaCatalog catalog = registry.read(request.caller());
        String subject = request.scope();
        Optional<Boolean> normalize = catalog.ownNormalize(subject);
        if (subject != null
                && !request.flag("defaultToGlobal")
                && catalog.ownCompatibility(subject).isEmpty()
                && normalize.isEmpty()) {
            throw RegistryError.NO_SUBJECT_CONFIG.with(
                    "Subject '" + subject + "' has no compatibility level of its own.");
        }
        Map<String, Object> settings = new HashMap<>();
        settings.put("compatibilityLevel", catalog.compatibility(subject).name());
        normalize.or(() -> catalog.ownNormalize(null)).ifPresent(value -> settings.put(RegistryState.NORMALIZE, value));
        return settings;
    }

    private Object setLevel(RegistryRequest request) {
        JsonFields json = request.json();
        Compatibility level = json.has("compatibility") ? Compatibility.parse(json.text("compatibility")) : null;
        Boolean normalize = json.has(RegistryState.NORMALIZE) ? json.flag(RegistryState.NORMALIZE, false) : null;
        if (level == null && normalize == null) {
            throw RegistryError.INVALID_COMPATIBILITY.with(
                    "Invalid compatibility level: the field 'compatibility' is missing. The only other setting is 'normalize'.");
        }
        registry.configure(request.caller(), request.scope(), level, normalize);
        Map<String, Object> changed = new HashMap<>();
        Optional.ofNullable(level).ifPresent(value -> changed.put("compatibility", value.name()));
        Optional.ofNullable(normalize).ifPresent(value -> changed.put(RegistryState.NORMALIZE, value));
        return changed;
    }

    private Object removeLevel(RegistryRequest request) {
        Compatibility previous = registry.configure(request.caller(), request.scope(), null, null);
        return Map.of("compatibilityLevel", previous.name());
    }

    private Object mode(RegistryRequest request) {
        SchemaCatalog catalog = registry.read(request.caller());
        String subject = request.scope();
        if (subject != null && !request.flag("defaultToGlobal") && !catalog.hasOwnMode(subject)) {
            throw RegistryError.NO_SUBJECT_MODE.with("Subject '" + subject + "' has no mode of its own.");
        }
        return Map.of("mode", catalog.mode(subject).name());
    }

    private Object setMode(RegistryRequest request) {
        Mode mode = Mode.parse(request.json().text("mode", ""));
        registry.setMode(request.caller(), request.scope(), mode, request.flag("force"));
        return Map.of("mode", mode.name());
    }

    private Object removeMode(RegistryRequest request) {
        Mode previous = registry.setMode(request.caller(), request.scope(), null, false);
        return Map.of("mode", previous.name());
    }
}
