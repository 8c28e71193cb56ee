package io.millrace.schemas.state;

import com.google.common.base.Ascii;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** Finds what this registry cannot read or does not apply in the records of another one. Used by one thread. */
public final class AdoptionCheck {
    private final SchemaResolver resolver;
    private final List<String> problems;
    private long count;

    public AdoptionCheck(SchemaResolver resolver) {
        RegistryState state = resolver.state();
        this.resolver = resolver;
        this.problems = new ArrayList<>(state.content.problems);
        this.count = state.skippedRecords();
        state.all(true).forEach(this::checkVersion);
        state.content.entries.keySet().stream()
                .filter(key -> key.type() == RecordKey.Type.CONFIG)
                .forEach(this::checkConfig);
    }

    private void checkVersion(SchemaVersion version) {
        try {
            SchemaVersion first =
                    resolver.state().withId(version.id()).iterator().next();
            var candidate = new SchemaResolver.Candidate(version.source(), resolver.parse(version.source()), true);
            if (resolver.match(candidate, List.of(first)).isEmpty()) {
                add(version + " has ID " + version.id() + ", which has another schema in subject '" + first.subject()
                        + "'.");
            }
        } catch (RegistryException e) {
            add(version + " cannot be used to decode records. " + e.getMessage());
        }
        if (resolver.state().unknownFields(version).get("ruleSet") != null) {
            add(version + " has a rule set. Clients still receive it, but new versions will have none.");
        }
    }

    private void checkConfig(RecordKey key) {
        String scope = key.subject().isEmpty() ? "the registry" : "subject '" + key.subject() + "'";
        resolver.state().unknownFields(key).forEach((name, value) -> {
            if (value != null
                    && !value.equals(false)
                    && !Set.of("offset", "ts", RegistryState.NORMALIZE).contains(name)) {
                add("The setting '" + name + "' of " + scope + " is not supported, and has no effect.");
            }
        });
    }

    private void add(String problem) {
        if (count++ < RegistryState.MAX_PROBLEMS) {
            problems.add(Ascii.truncate(problem, 1_000, "..."));
        }
    }

    public long count() {
        return count;
    }

    /** Returns the first problems. */
    public List<String> problems() {
        return List.copyOf(problems);
    }
}
