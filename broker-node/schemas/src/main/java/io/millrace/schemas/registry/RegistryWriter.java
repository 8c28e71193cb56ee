package io.millrace.schemas.registry;

import com.google.common.util.concurrent.Striped;
import com.google.common.util.concurrent.Uninterruptibles;
import com.google.protobuf.ByteString;
import io.millrace.broker.access.Caller;
import io.millrace.broker.core.Core;
import io.millrace.broker.leader.Retry;
import io.millrace.broker.metadata.image.SchemasTopic;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.link.TopicMode;
import io.millrace.broker.metadata.routing.Router;
import io.millrace.broker.metadata.topic.Topics;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.produce.SchemaAppends;
import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.PeerServiceGrpc;
import io.millrace.protocol.Faults;
import io.millrace.record.BatchBuilder;
import io.millrace.record.Compression;
import io.millrace.schemas.state.RegistryChanges;
import io.millrace.schemas.state.RegistryChanges.Decision;
import io.millrace.schemas.state.RegistryError;
import io.millrace.schemas.state.RegistryRecord;
import io.millrace.schemas.state.RegistryState;
import java.util.List;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.LongAdder;
import java.util.concurrent.locks.Lock;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Appends the records of a decision on the condition that the topic still ends where its view did. Otherwise it
 * decides again. Thread safe; blocks.
 */
final class RegistryWriter {
    private static final Logger LOG = LoggerFactory.getLogger(RegistryWriter.class);
    private static final int BATCH_BYTES = 256 << 10;

    final LongAdder changes = new LongAdder();

    private final Core core;
    private final Router router;
    private final RegistryReader reader;
    private final RegistryViews views;
    private final SchemaAppends appends;
    private final RecordedIds recordedIds;

    /** The writers of one broker take turns, because only one of them could succeed. */
    private final Striped<Lock> turns = Striped.lock(256);

    RegistryWriter(Core core, RegistryReader reader, RegistryViews views) {
        this.core = core;
        this.router = reader.router();
        this.reader = reader;
        this.views = views;
        this.appends = new SchemaAppends(core.appends(), router);
        this.recordedIds = new RecordedIds(core.partitions(), router);
        router.handlers().register(PeerServiceGrpc.getFindSchemaIdsMethod(), recordedIds::serve);
    }

    /** Returns why the registry does not write to a topic, or null if it does. */
    static @Nullable String readOnlyReason(@Nullable Topic topic) {
        if (topic == null || (SchemasTopic.isOwned(topic) && !topic.mode().readOnly())) {
            return null;
        }
        String prefix = "The schema registry is read-only, because the topic _schemas ";
        if (topic.mode().isMirrored()) {
            return prefix + "is a mirror. Make the change in the source cluster, or promote the topic.";
        }
        return prefix
                + (topic.mode().readOnly()
                        ? "is read-only."
                        : "belongs to another registry. Stop that registry, and run 'millrace schema adopt'.");
    }

    RegistryChanges.Epoch epoch(Namespace namespace, RegistryState state) {
        Topic topic = reader.topic(namespace);
        long epoch = topic == null ? SchemasTopic.NO_EPOCH : appends.epoch(topic);
        return new RegistryChanges.Epoch(
                epoch,
                stored -> topic != null
                        && (SchemasTopic.mayHaveLostIds(core.metadata().image(), topic, stored, epoch)
                                || (!state.hasUsedIds() && recordedIds.mayExistIn(namespace))),
                core.appends().wallClock().millis());
    }

    <T> Decision<T> write(Namespace namespace, Function<RegistryState, Decision<T>> decide, long deadlineNanos) {
        Decision<T> decision =
                decide.apply(views.awaitCurrent(namespace, deadlineNanos).state());
        if (decision.records().isEmpty()) {
            return decision;
        }
        Lock turn = turns.get(namespace);
        if (!Uninterruptibles.tryLockUninterruptibly(turn, remainingNanos(deadlineNanos), TimeUnit.NANOSECONDS)) {
            throw timedOut();
        }
        try {
            decision = commit(namespace, decide, deadlineNanos);
        } finally {
            turn.unlock();
        }
        try {
            var _ = views.awaitCurrent(namespace, deadlineNanos);
        } catch (FaultException e) {
            LOG.debug("A change of the schema registry is stored, but not cached yet", e);
        }
        return decision;
    }

    private <T> Decision<T> commit(
            Namespace namespace, Function<RegistryState, Decision<T>> decide, long deadlineNanos) {
        RegistryView view = views.awaitCurrent(namespace, deadlineNanos);
        Retry backoff = router.retry(ShardEntry.METADATA_SHARD);
        while (remainingNanos(deadlineNanos) > 0) {
            Topic topic = reader.topic(namespace);
            if (topic == null || !view.isOf(topic)) {
                createTopic(namespace, backoff, deadlineNanos);
                view = views.awaitCurrent(namespace, deadlineNanos);
                continue;
            }
            if (view.endOffset() == 0 && isUnconfigured(topic)) {
                var _ = core.topics()
                        .alter(Caller.BROKER.in(namespace), SchemasTopic.NAME, SchemasTopic.SETTINGS, List.of(), false);
                continue;
            }
            Decision<T> decision = decide.apply(view.state());
            if (decision.records().isEmpty()) {
                return decision;
            }
            try {
                append(topic, decision.records(), view.endOffset(), deadlineNanos);
                changes.increment();
                return decision;
            } catch (FaultException e) {
                view = viewAfter(e, topic, view, deadlineNanos);
            }
            if (view.state().reflects(decision.records())) {
                return decision;
            }
        }
        throw timedOut();
    }

    /** A Kafka client creates such a topic by merely requesting its metadata. The registry takes it over while it is empty. */
    static boolean isUnconfigured(Topic topic) {
        return topic.config().isEmpty()
                && topic.partitions().size() == 1
                && topic.mode().equals(TopicMode.WRITABLE);
    }

    /** After a conflict, the read needs no barrier. That gives the loser a head start over the winner's next write. */
    private RegistryView viewAfter(FaultException failure, Topic topic, RegistryView view, long deadlineNanos) {
        boolean isConflict = failure.fault().code() == ErrorCode.EXPECTED_OFFSET_MISMATCH;
        if (!isConflict && failure.fault().effect() != Effect.UNKNOWN) {
            throw failure;
        }
        try {
            RegistryView next = isConflict ? reader.advance(topic, view) : null;
            return next == null ? views.awaitCurrent(topic.namespace(), deadlineNanos) : next;
        } catch (FaultException e) {
            throw Faults.unknown(
                    ErrorCode.UNKNOWN_OUTCOME,
                    RegistryReader.RESOURCE,
                    "The change may have been stored. " + e.fault().message(),
                    e);
        }
    }

    private void createTopic(Namespace namespace, Retry backoff, long deadlineNanos) {
        try {
            var request = new Topics.Request(SchemasTopic.NAME, 1, 0, null, SchemasTopic.SETTINGS, "");
            var _ = core.topics().create(Caller.BROKER.in(namespace), request, false, deadlineNanos);
        } catch (FaultException e) {
            if (e.fault().code() != ErrorCode.TOPIC_ALREADY_EXISTS
                    && !e.fault().code().isRetryable()) {
                throw e;
            }
            backoff.await(remainingNanos(deadlineNanos));
        }
    }

    private void append(Topic topic, List<RegistryRecord> records, long endOffset, long deadlineNanos) {
        String refusal = readOnlyReason(topic);
        if (refusal != null) {
            throw RegistryError.NOT_PERMITTED.with(refusal);
        }
        for (int done = 0; done < records.size(); ) {
            long expectedEnd = endOffset + done;
            BatchBuilder batch = new BatchBuilder(1_024);
            while (done < records.size() && batch.estimatedSize() < BATCH_BYTES) {
                RegistryRecord record = records.get(done++);
                ByteString value = record.value();
                batch.append(
                        core.appends().wallClock().millis(),
                        record.key().toByteArray(),
                        value == null ? null : value.toByteArray());
            }
            var _ = router.await(
                    deadlineNanos, scope -> appends.append(scope, topic, batch.build(Compression.NONE), expectedEnd));
        }
    }

    private long remainingNanos(long deadlineNanos) {
        return deadlineNanos - router.clock().getAsLong();
    }

    private static FaultException timedOut() {
        return Faults.unknown(
                ErrorCode.DEADLINE_EXCEEDED,
                RegistryReader.RESOURCE,
                "Timed out waiting for other changes of the schema registry. Try again.");
    }
}
