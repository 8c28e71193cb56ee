package io.millrace.schemas.registry;

import com.google.errorprone.annotations.CanIgnoreReturnValue;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Change;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.core.Core;
import io.millrace.broker.metadata.image.SchemasTopic;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.ops.Metrics;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.protocol.Faults;
import io.millrace.schemas.state.AdoptionCheck;
import io.millrace.schemas.state.Compatibility;
import io.millrace.schemas.state.Mode;
import io.millrace.schemas.state.RegistryChanges;
import io.millrace.schemas.state.RegistryChanges.Decision;
import io.millrace.schemas.state.RegistryChanges.Registration;
import io.millrace.schemas.state.RegistryState;
import io.millrace.schemas.state.SchemaResolver;
import io.millrace.schemas.state.SchemaSource;
import io.millrace.schemas.state.SchemaVersion;
import java.time.Duration;
import java.util.HashSet;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.function.BiPredicate;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/**
 * The schema registries of all namespaces, as one broker serves them. It checks permissions, and audits changes. A null
 * subject selects the global setting. Thread safe.
 *
 * <p>Unless stated otherwise, a method waits for the leader of the topic {@code _schemas}, and belongs on the
 * {@link #executor}. It fails with a {@link RegistryException} or a fault.
 */
public final class SchemaRegistry {
    private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(20);
    private static final Duration ADOPTION_TIMEOUT = Duration.ofMinutes(2);

    private final Core core;
    private final Router router;
    private final NamespaceThreads threads;
    private final NamespaceThreads parsers;
    private final RegistryCache cache;
    private final RegistryReader reader;
    private final RegistryViews views;
    private final RegistryWriter writer;

    /** The version that has a schema, and whether the request has added it. */
    public record Registered(SchemaVersion version, boolean isNew) {}

    /** The content of an adopted topic, with the first of its problems. */
    public record Adoption(int subjects, int versions, long problemCount, List<String> problems, boolean wasOwned) {}

    /** @param readers reads the topic while threads of the executor wait, so it must be another pool */
    public SchemaRegistry(Core core, Router router, long maxViewBytes, NamespaceThreads threads, Executor readers) {
        this.core = core;
        this.router = router;
        this.threads = threads;
        this.parsers = threads.withLimit(1);
        this.cache = new RegistryCache(maxViewBytes);
        this.reader = new RegistryReader(core.metadata(), core.partitions(), router, maxViewBytes);
        this.views = new RegistryViews(reader, cache, readers);
        this.writer = new RegistryWriter(core, reader, views);
        router.handlers().registerAsync(PeerServiceGrpc.getReadSchemasMethod(), reader::serve);
    }

    public void publish(Metrics metrics) {
        metrics.counter(
                "millrace.schema.changes",
                "Changes that this broker has written to schema registries",
                writer.changes::sum);
        metrics.counter("millrace.schema.read.failures", "Failed reads of a topic _schemas", views.failures::sum);
        metrics.gauge(
                "millrace.schema.cache.bytes", "Estimated memory of the cached schemas", () -> (double) cache.bytes());
        metrics.gauge("millrace.schema.skipped.records", "Unreadable records in the cached topics _schemas", () ->
                (double) cache.sum(RegistryState::skippedRecords));
    }

    public Executor executor(Namespace namespace) {
        return threads.of(namespace);
    }

    /** Returns where decoders parse schemas. They take turns on one thread, so that they do not delay requests. */
    public Executor parser(Namespace namespace) {
        return parsers.of(namespace);
    }

    /** Returns a catalog with every change that any broker has acknowledged. */
    public SchemaCatalog read(Caller caller) {
        return catalog(caller, currentState(caller));
    }

    /** As {@link #read}, without blocking. It is meant for decoders, and does not confirm that the topic is missing. */
    public CompletableFuture<SchemaCatalog> readAsync(Caller caller) {
        return reader.topic(caller.namespace()) == null && core.partitions().isCurrent()
                ? CompletableFuture.completedFuture(cached(caller))
                : current(caller.namespace()).thenApply(view -> catalog(caller, view.state()));
    }

    /** Returns a catalog that may be old or empty. Does not block. */
    public SchemaCatalog cached(Caller caller) {
        return catalog(caller, views.cached(caller.namespace()).state());
    }

    /** Returns whether the cache has an undeleted version of the subject with this ID. Does not block. */
    public boolean isKnown(Namespace namespace, String subject, int id) {
        return views.cached(namespace).state().isRegistered(subject, id);
    }

    /** Returns the test of {@link #isKnown} for a state with all acknowledged changes. Does not block. */
    public CompletableFuture<BiPredicate<String, Integer>> catchUp(Namespace namespace) {
        return current(namespace).thenApply(view -> view.state()::isRegistered);
    }

    @CanIgnoreReturnValue
    public Registered register(Caller caller, String subject, SchemaSource source, boolean normalize) {
        return register(caller, new Registration(subject, source, normalize, 0, 0));
    }

    public Registered register(Caller caller, Registration request) {
        Decision<SchemaVersion> decision =
                write(caller, Operation.WRITE, request.subject(), "register a schema", changes -> {
                    catalog(caller, changes.resolver().state()).requireReferences(request.source());
                    Decision<SchemaVersion> next = changes.register(
                            request,
                            writer.epoch(caller.namespace(), changes.resolver().state()));
                    if (!next.records().isEmpty()) {
                        core.admission().tenant(caller).requireStorage();
                    }
                    return next;
                });
        return new Registered(decision.result(), !decision.records().isEmpty());
    }

    /** Returns the deleted versions. A permanent deletion requires an earlier soft one. */
    @CanIgnoreReturnValue
    public List<Integer> deleteSubject(Caller caller, String subject, boolean permanent) {
        return write(
                        caller,
                        Operation.DELETE,
                        subject,
                        "delete all versions, permanent=" + permanent,
                        changes -> changes.deleteSubject(subject, permanent))
                .result();
    }

    /** Resolves the latest version only once, so that a second attempt cannot delete another one. */
    @CanIgnoreReturnValue
    public int deleteVersion(Caller caller, String subject, int version, boolean permanent) {
        int number = version == SchemaVersion.LATEST
                ? read(caller).version(subject, version, permanent).version()
                : version;
        return write(
                        caller,
                        Operation.DELETE,
                        subject,
                        "delete version " + number + ", permanent=" + permanent,
                        changes -> changes.deleteVersion(subject, number, permanent))
                .result();
    }

    /** Changes the settings that are not null, or removes both if both are null. Returns the previous effective level. */
    @CanIgnoreReturnValue
    public Compatibility configure(
            Caller caller, @Nullable String subject, @Nullable Compatibility level, @Nullable Boolean normalize) {
        return write(
                        caller,
                        Operation.ALTER_CONFIGS,
                        subject,
                        "compatibility=" + Objects.toString(level, normalize == null ? "default" : "unchanged")
                                + (normalize == null ? "" : ", normalize=" + normalize),
                        changes -> changes.configure(subject, level, normalize))
                .result();
    }

    /** Sets the mode, or removes it if it is null. Returns the previous effective mode. */
    @CanIgnoreReturnValue
    public Mode setMode(Caller caller, @Nullable String subject, @Nullable Mode mode, boolean force) {
        if (mode == Mode.IMPORT) {
            // An import chooses IDs, which all subjects share.
            caller.check(Operation.ALTER_CONFIGS, SchemaCatalog.resource(null));
        }
        return write(
                        caller,
                        Operation.ALTER_CONFIGS,
                        subject,
                        "mode=" + Objects.toString(mode, "default"),
                        changes -> changes.setMode(subject, mode, force))
                .result();
    }

    /** Takes over the topic of another registry, even if some of its records have problems. */
    public Adoption adopt(Caller caller, boolean dryRun) {
        var _ = core.topics().alter(caller, SchemasTopic.NAME, SchemasTopic.SETTINGS, List.of(), true);
        RegistryState state = currentState(caller);
        Topic topic = reader.topic(caller.namespace());
        boolean wasOwned = topic != null && SchemasTopic.isOwned(topic);
        AdoptionCheck check = new AdoptionCheck(resolver(state, router.deadline(ADOPTION_TIMEOUT)));
        if (!dryRun && !wasOwned) {
            var _ = core.topics().alter(caller, SchemasTopic.NAME, SchemasTopic.SETTINGS, List.of(), false);
        }
        if (!dryRun && RegistryWriter.readOnlyReason(reader.topic(caller.namespace())) == null) {
            var _ = write(
                    caller,
                    Operation.ALTER_CONFIGS,
                    null,
                    "adopt",
                    changes -> changes.adopt(
                            writer.epoch(caller.namespace(), changes.resolver().state())));
        }
        List<String> subjects = state.all(false).map(SchemaVersion::subject).toList();
        return new Adoption(new HashSet<>(subjects).size(), subjects.size(), check.count(), check.problems(), wasOwned);
    }

    private <T> Decision<T> write(
            Caller caller,
            Operation operation,
            @Nullable String subject,
            String action,
            Function<RegistryChanges, Decision<T>> decide) {
        long deadlineNanos = router.deadline(WRITE_TIMEOUT);
        long maxHeapBytes = reader.maxHeapBytes() / 2;
        return change(caller, operation, subject)
                .with((subject == null ? "schema registry" : "subject " + subject) + ": " + action)
                .get(() -> writer.write(
                        caller.namespace(),
                        state -> decide.apply(new RegistryChanges(resolver(state, deadlineNanos), maxHeapBytes)),
                        deadlineNanos));
    }

    /** A subject need not belong to a topic that exists, so a refusal names the rule that is missing. */
    private static Change change(Caller caller, Operation operation, @Nullable String subject) {
        Resource topic = SchemaCatalog.resource(subject);
        try {
            return caller.change(operation, topic);
        } catch (FaultException e) {
            throw Faults.failed(
                    e.fault().code(),
                    e.fault().resource(),
                    "Changing " + (subject == null ? "the schema registry" : "subject '" + subject + "'")
                            + " requires the "
                            + operation + " permission on " + topic
                            + ", which need not exist. An administrator can grant it with 'millrace allow'.",
                    e);
        }
    }

    private RegistryState currentState(Caller caller) {
        return views.awaitCurrent(caller.namespace(), router.deadline(RegistryReader.TIMEOUT))
                .state();
    }

    private CompletableFuture<RegistryView> current(Namespace namespace) {
        return views.current(namespace, router.scope(Runnable::run, RegistryReader.TIMEOUT));
    }

    private SchemaCatalog catalog(Caller caller, RegistryState state) {
        Topic topic = reader.topic(caller.namespace());
        return new SchemaCatalog(
                caller,
                state,
                () -> resolver(state, router.deadline(RegistryReader.TIMEOUT)),
                cache.parsed,
                topic != null && state.isEmpty() && RegistryWriter.isUnconfigured(topic) ? null : topic);
    }

    /** The deadline bounds a request that compares a schema with many large versions. */
    private SchemaResolver resolver(RegistryState state, long deadlineNanos) {
        return new SchemaResolver(
                state,
                input -> {
                    if (router.clock().getAsLong() - deadlineNanos > 0) {
                        throw Faults.failed(
                                ErrorCode.DEADLINE_EXCEEDED,
                                RegistryReader.RESOURCE,
                                "Timed out parsing the stored schemas. Try again, or delete unused versions permanently.");
                    }
                    return cache.parsed.parse(input);
                },
                cache.fingerprints);
    }
}
