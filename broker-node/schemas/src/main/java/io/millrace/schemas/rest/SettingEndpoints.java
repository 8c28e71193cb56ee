package io.millrace.schemas.rest;

import io.millrace.broker.http.HttpRoutes;
import io.millrace.broker.manage.JsonFields;
import io.millrace.schemas.registry.SchemaCatalog;
import io.millrace.schemas.registry.SchemaRegistry;
import io.millrace.schemas.state.Compatibility;
import io.millrace.schemas.state.Mode;
import io.millrace.schemas.state.RegistryError;
import java.util.List;
import java.util.Map;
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
        if (subject != null
                && !request.flag("defaultToGlobal")
                && catalog.ownCompatibility(subject).isEmpty()) {
            throw RegistryError.NO_SUBJECT_CONFIG.with(
                    "Subject '" + subject + "' has no compatibility level of its own.");
        }
        return Map.of("compatibilityLevel", catalog.compatibility(subject).name());
    }

    private Object setLevel(RegistryRequest request) {
        JsonFields json = request.json();
        if (!json.has("compatibility")) {
            throw RegistryError.INVALID_COMPATIBILITY.with(
                    "Invalid compatibility level: the field 'compatibility' is missing. Other settings are not supported.");
        }
        Compatibility level = Compatibility.parse(json.text("compatibility"));
        registry.setCompatibility(request.caller(), request.scope(), level);
        return Map.of("compatibility", level.name());
    }

    private Object removeLevel(RegistryRequest request) {
        Compatibility previous = registry.setCompatibility(request.caller(), request.scope(), null);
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
