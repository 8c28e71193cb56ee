package io.millrace.spring;

import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * A major version of Jackson that is on the class path. Any library can bring one along, so its presence does not show that
 * the application uses it.
 *
 * @param configured returns the codecs of the application's mapper bean of this version, if it has one
 * @param unconfigured returns the codecs of a new mapper
 */
record Jackson(int version, Supplier<Optional<JsonCodecs>> configured, Supplier<JsonCodecs> unconfigured) {
    /** Returns the codecs of the mapper bean. The preferred version decides if there are two beans, or none. */
    static JsonCodecs codecs(List<Jackson> present, int preferred) {
        List<Jackson> ordered = present.stream()
                .sorted(Comparator.comparing(each -> each.version() != preferred))
                .toList();
        return ordered.stream()
                .flatMap(each -> each.configured().get().stream())
                .findFirst()
                .orElseGet(ordered.get(0).unconfigured());
    }
}
