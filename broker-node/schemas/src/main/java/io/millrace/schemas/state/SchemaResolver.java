package io.millrace.schemas.state;

import com.google.common.base.Suppliers;
import com.google.common.collect.Lists;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;
import io.millrace.schemas.format.ParsedSchema;
import io.millrace.schemas.format.SchemaLimits;
import io.millrace.schemas.format.SchemaType;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Parses schemas with the references of a state, and compares them with its versions.
 *
 * @param parser fails with INVALID_SCHEMA
 * @param fingerprints remembers the hash of each stored schema's normalized text, so that it is parsed only once
 */
public record SchemaResolver(
        RegistryState state, Function<Input, ParsedSchema> parser, Map<SchemaSource, HashCode> fingerprints) {
    /** The arguments of a {@link io.millrace.schemas.format.SchemaParser}. */
    public record Input(SchemaType type, String text, Map<String, String> references) {}

    /** A client's schema, whose source is in the form in which it would be stored. */
    public record Candidate(SchemaSource source, ParsedSchema parsed, boolean isNormalized) {}

    public ParsedSchema parse(SchemaSource source) {
        return parser.apply(input(source));
    }

    /** Returns a schema with the texts of its references. */
    public Input input(SchemaSource source) {
        Map<String, String> texts = new LinkedHashMap<>();
        collect(source, new HashSet<>(), texts);
        return new Input(source.type(), source.text(), texts);
    }

    /** If a name occurs with several versions, a schema's own reference takes precedence over indirect ones. */
    private void collect(SchemaSource source, Set<SchemaReference> seen, Map<String, String> texts) {
        for (SchemaReference reference : source.references()) {
            if (seen.add(reference)) {
                requireFewReferences(seen.size());
                SchemaSource target = target(reference, source.type());
                collect(target, seen, texts);
                texts.putIfAbsent(reference.name(), target.text());
            }
        }
        source.references()
                .forEach(own -> texts.put(own.name(), target(own, source.type()).text()));
    }

    private static void requireFewReferences(int count) {
        if (count > SchemaLimits.MAX_REFERENCES) {
            throw RegistryException.invalidSchema(
                    "It has more than " + SchemaLimits.MAX_REFERENCES + " direct and indirect references.");
        }
    }

    private SchemaSource target(SchemaReference reference, SchemaType type) {
        SchemaVersion target = state.find(reference.subject(), reference.version());
        if (target == null || target.source().type() != type) {
            throw unresolved(reference, "The subject has no version " + reference.version() + " of type " + type + ".");
        }
        return target.source();
    }

    private static RegistryException unresolved(SchemaReference reference, String reason) {
        return RegistryException.invalidSchema("The reference '" + reference.name() + "' to subject '"
                + reference.subject() + "' cannot be resolved. " + reason);
    }

    public Candidate prepare(SchemaSource source, boolean normalize) {
        requireFewReferences(source.references().size());
        Stream<SchemaReference> pinned = source.references().stream().map(this::pin);
        List<SchemaReference> references = (normalize
                        ? pinned.sorted(Comparator.comparing(SchemaReference::name))
                                .distinct()
                        : pinned)
                .toList();
        ParsedSchema parsed = parse(new SchemaSource(source.type(), source.text(), references).cleaned());
        String text = normalize ? parsed.normalizedText() : parsed.canonicalText();
        return new Candidate(new SchemaSource(source.type(), text, references).cleaned(), parsed, normalize);
    }

    private SchemaReference pin(SchemaReference reference) {
        try {
            int number = state.version(
                            reference.subject(), reference.version(), reference.version() != SchemaVersion.LATEST)
                    .version();
            return new SchemaReference(reference.name(), reference.subject(), number);
        } catch (RegistryException e) {
            throw unresolved(reference, e.getMessage());
        }
    }

    /** Returns the last of some versions that has the candidate's schema. */
    public Optional<SchemaVersion> match(Candidate candidate, List<SchemaVersion> versions) {
        List<SchemaVersion> newestFirst = Lists.reverse(versions);
        Supplier<HashCode> wanted = Suppliers.memoize(() -> fingerprint(candidate.parsed()));
        return newestFirst.stream()
                .filter(version -> version.source().equals(candidate.source()))
                .findFirst()
                .or(() -> newestFirst.stream()
                        .filter(version -> isEquivalent(candidate, wanted, version.source()))
                        .findFirst());
    }

    private static HashCode fingerprint(ParsedSchema schema) {
        return Hashing.murmur3_128().hashUnencodedChars(schema.normalizedText());
    }

    /** The map is not locked while the schema is parsed. */
    private HashCode fingerprint(SchemaSource stored) {
        HashCode hash = fingerprints.get(stored);
        if (hash == null) {
            hash = fingerprint(parse(stored));
            fingerprints.put(stored, hash);
        }
        return hash;
    }

    /** A stored text that is not canonical comes from another registry, which may also have sorted it. */
    private boolean isEquivalent(Candidate candidate, Supplier<HashCode> wanted, SchemaSource stored) {
        if (stored.type() != candidate.source().type()
                || !Set.copyOf(stored.references())
                        .equals(Set.copyOf(candidate.source().references()))) {
            return false;
        }
        try {
            if (!fingerprint(stored).equals(wanted.get())) {
                return false;
            }
            ParsedSchema parsed = parse(stored);
            boolean ignoresOrder =
                    candidate.isNormalized() || !parsed.canonicalText().equals(stored.text());
            return ignoresOrder
                    ? parsed.normalizedText().equals(candidate.parsed().normalizedText())
                    : stored.text().equals(candidate.source().text());
        } catch (RegistryException e) {
            return false; // An invalid schema differs from every valid one.
        }
    }

    /** Returns why the subject's level forbids a new version. Only the newest conflicting version is reported. */
    public List<String> incompatibilities(Candidate candidate, String subject) {
        List<SchemaVersion> versions = state.history(subject, false);
        return Lists.reverse(versions).stream()
                .limit(state.compatibility(subject).isTransitive() ? versions.size() : 1)
                .map(version -> incompatibilities(candidate, version))
                .filter(reasons -> !reasons.isEmpty())
                .findFirst()
                .filter(reasons -> match(candidate, versions).isEmpty())
                .orElse(List.of());
    }

    public List<String> incompatibilities(Candidate candidate, SchemaVersion earlier) {
        Compatibility level = state.compatibility(earlier.subject());
        int number = earlier.version();
        if (level == Compatibility.NONE) {
            return List.of();
        }
        if (earlier.source().type() != candidate.source().type()) {
            return List.of("The schemaType is " + candidate.source().type() + ", but that of version " + number + " is "
                    + earlier.source().type() + ".");
        }
        try {
            ParsedSchema old = parse(earlier.source());
            List<String> backward = level.isBackward() ? candidate.parsed().incompatibilitiesWith(old) : List.of();
            List<String> forward = level.isForward() ? old.incompatibilitiesWith(candidate.parsed()) : List.of();
            return Stream.concat(
                            backward.stream()
                                    .map(reason ->
                                            "The new schema cannot read data of version " + number + ": " + reason),
                            forward.stream()
                                    .map(reason ->
                                            "Version " + number + " cannot read data of the new schema: " + reason))
                    .limit(RegistryState.MAX_PROBLEMS)
                    .toList();
        } catch (RegistryException e) {
            return List.of("Version " + number + " cannot be compared. " + e.getMessage());
        }
    }
}
