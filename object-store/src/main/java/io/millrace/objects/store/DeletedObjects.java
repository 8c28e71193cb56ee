package io.millrace.objects.store;

import java.time.Duration;
import java.util.List;

/**
 * How long a store keeps an object after its deletion, as far as its settings can be read.
 *
 * @param keptFor the time until its old version expires, and no lock keeps it
 * @param keptBy describes the settings that may keep it for longer, including those that could not be checked
 */
public record DeletedObjects(Duration keptFor, List<String> keptBy) {
    public static final DeletedObjects NOT_KEPT = new DeletedObjects(Duration.ZERO, List.of());

    public DeletedObjects {
        keptBy = List.copyOf(keptBy);
    }
}
