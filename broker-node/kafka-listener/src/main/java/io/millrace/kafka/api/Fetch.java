package io.millrace.kafka.api;

import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Grant;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.fetch.FetchAnswer;
import io.millrace.broker.fetch.FetchQuery;
import io.millrace.broker.fetch.FetchResult;
import io.millrace.broker.fetch.PendingFetch;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.broker.quota.Throttle;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.LinkQuery;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.api.message.LinkFields;
import io.millrace.kafka.batch.KafkaRecords;
import io.millrace.kafka.batch.TrailingGap;
import io.millrace.kafka.fault.ErrorTable;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.link.LinkReads;
import io.millrace.replication.PartitionStatus;
import io.millrace.replication.extent.BlockPendingException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.FetchRequestData;
import org.apache.kafka.common.message.FetchRequestData.FetchPartition;
import org.apache.kafka.common.message.FetchRequestData.FetchTopic;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.message.FetchResponseData.FetchableTopicResponse;
import org.apache.kafka.common.message.FetchResponseData.PartitionData;
import org.apache.kafka.common.record.internal.BaseRecords;
import org.jspecify.annotations.Nullable;

/**
 * Reads stored batches. Every response contains all requested partitions: there are no fetch sessions, which the
 * protocol allows.
 */
record Fetch(KafkaCore core) implements Api.Handler<FetchRequestData> {
    private static final int MAX_PARTITIONS = 10_000;

    /**
     * A requested partition.
     *
     * @param offset to read from: it may be behind a gap that the client ignores
     * @param error why the partition is not read
     * @param isForLink the client is a link of another cluster, which stores the batches
     */
    private record Wanted(FetchTopic topic, FetchPartition partition, long offset, short error, boolean isForLink) {}

    /**
     * The memory of the batches that a response repeats in front of gaps. It is one grant, because small grants are
     * released before the client has read them.
     */
    private static final class GapMemory {
        private final Admission admission;
        private final Call call;
        private final long maxBytes;
        private @Nullable Grant grant;

        /** @param maxBytes only the first reservation may exceed it */
        private GapMemory(Admission admission, Call call, long maxBytes) {
            this.admission = admission;
            this.call = call;
            this.maxBytes = maxBytes;
        }

        private boolean reserve(int bytes) {
            if (grant != null) {
                long total = grant.bytes() + bytes;
                return total <= maxBytes && grant.tryResize(total);
            }
            grant = admission.tryAdmit(call.caller(), Lane.READ, bytes);
            return grant != null && call.held().add(grant);
        }
    }

    @Override
    public CompletableFuture<FetchResponseData> answer(FetchRequestData request, Call call) {
        if (request.replicaId() >= 0 || request.replicaState().replicaId() >= 0) {
            return CompletableFuture.completedFuture(new FetchResponseData().setErrorCode(KafkaError.INVALID_REQUEST));
        }
        LinkQuery query = LinkFields.query(request);
        if (query != null) {
            return answerLink(request, call, LinkReads.of(core.core(), call.caller(), query));
        }
        List<Wanted> all = new ArrayList<>();
        for (FetchTopic topic : request.topics()) {
            for (FetchPartition partition : topic.partitions()) {
                long offset = call.gaps()
                        .after(topic.topic(), topic.topicId(), partition.partition(), partition.fetchOffset());
                all.add(new Wanted(topic, partition, offset, epochError(call, topic, partition), false));
            }
        }
        return answer(request, call, all);
    }

    private CompletableFuture<FetchResponseData> answerLink(FetchRequestData request, Call call, LinkReads link) {
        List<Topic> unread = request.topics().stream()
                .map(wanted -> topic(call, wanted))
                .filter(Objects::nonNull)
                .filter(link::isNewTo)
                .toList();
        if (unread.isEmpty()) {
            return answer(request, call, wantedByLink(request, call, link));
        }
        return core.call(unread.size(), () -> link.store(unread))
                .thenComposeAsync(stored -> answer(request, call, wantedByLink(request, call, link)), call.loop());
    }

    private List<Wanted> wantedByLink(FetchRequestData request, Call call, LinkReads link) {
        List<Wanted> all = new ArrayList<>();
        for (FetchTopic wanted : request.topics()) {
            Topic topic = topic(call, wanted);
            boolean mustRetry = topic != null && link.isNewTo(topic);
            for (FetchPartition partition : wanted.partitions()) {
                short error = mustRetry ? KafkaError.NOT_LEADER_OR_FOLLOWER : epochError(call, wanted, partition);
                all.add(new Wanted(wanted, partition, partition.fetchOffset(), error, true));
            }
        }
        return all;
    }

    private CompletableFuture<FetchResponseData> answer(FetchRequestData request, Call call, List<Wanted> all) {
        List<Wanted> valid =
                all.stream().filter(wanted -> wanted.error() == KafkaError.NONE).toList();
        List<Wanted> read = limited(valid);
        boolean hasError = valid.size() < all.size();
        int maxBytes = call.throttles().reads().readBytes(bounded(request.maxBytes()));
        FetchQuery query = new FetchQuery(
                read.stream().map(this::part).toList(),
                Math.max(1, Math.min(request.minBytes(), maxBytes)),
                maxBytes,
                hasError || request.minBytes() <= 0
                        ? 0
                        : TimeUnit.MILLISECONDS.toNanos(Math.min(
                                request.maxWaitMs(), core.requestTimeout().toMillis())),
                KafkaRecords.isolation(request.isolationLevel()));
        long deadlineNanos = core.nanos().getAsLong() + query.waitNanos();
        return waited(call, query)
                .thenCompose(session -> readInTurn(
                        call, session, maxBytes, deadlineNanos, result -> response(call, all, read, result, maxBytes)));
    }

    /** Reads when the quota allows it. At the deadline the response has no partitions, as that of a throttling Kafka broker. */
    private CompletableFuture<FetchResponseData> readInTurn(
            Call call,
            PendingFetch session,
            int maxBytes,
            long deadlineNanos,
            Function<FetchResult, FetchResponseData> respond) {
        Throttle throttle = call.throttles().reads();
        long bytes = throttle.isLimited() ? session.availableBytes() : 0;
        if (throttle.tryAcquire(bytes)) {
            return read(call, session, maxBytes, respond);
        }
        return throttle.acquireWithin(bytes, deadlineNanos - core.nanos().getAsLong())
                .thenComposeAsync(
                        hasTurn -> hasTurn
                                ? read(call, session, maxBytes, respond)
                                : CompletableFuture.completedFuture(
                                        new FetchResponseData().setThrottleTimeMs(Math.max(1, throttle.delayMillis()))),
                        core.reads());
    }

    /** Returns the partitions that one fetch reads. Of too many, each fetch reads other ones. */
    private static List<Wanted> limited(List<Wanted> valid) {
        if (valid.size() <= MAX_PARTITIONS) {
            return valid;
        }
        List<Wanted> shuffled = new ArrayList<>(valid);
        Collections.shuffle(shuffled);
        return shuffled.subList(0, MAX_PARTITIONS);
    }

    private FetchQuery.Part part(Wanted wanted) {
        FetchTopic topic = wanted.topic();
        return new FetchQuery.Part(
                KafkaCore.id(topic.topicId()),
                topic.topic() == null ? "" : topic.topic(),
                wanted.partition().partition(),
                wanted.offset(),
                bounded(wanted.partition().partitionMaxBytes()),
                null);
    }

    /** Returns a future that completes when the session is readable. */
    private CompletableFuture<PendingFetch> waited(Call call, FetchQuery query) {
        CompletableFuture<Void> readable = new CompletableFuture<>();
        PendingFetch session = core.core().fetches().open(call.caller(), query, call.readOrder(), call.loop());
        session.start(() -> readable.complete(null));
        return readable.thenApply(now -> session);
    }

    /** Reads as much as memory allows now. Only a first batch that is larger than that has to wait for memory. */
    private CompletableFuture<FetchResponseData> read(
            Call call, PendingFetch session, int maxBytes, Function<FetchResult, FetchResponseData> respond) {
        CompletableFuture<Grant> granted = new CompletableFuture<>();
        var unused =
                core.core().admission().admitUpTo(call.caller(), Lane.READ, maxBytes, Runnable::run, granted::complete);
        return read(call, session, granted, respond);
    }

    private CompletableFuture<FetchResponseData> read(
            Call call,
            PendingFetch session,
            CompletableFuture<Grant> granted,
            Function<FetchResult, FetchResponseData> respond) {
        // A grant that had to wait arrives on the thread that has released the memory, which has other work.
        Executor executor = granted.isDone() ? Runnable::run : core.reads();
        return granted.whenComplete((grant, failure) -> call.held().add(grant))
                .thenComposeAsync(
                        grant -> session.read((int) grant.bytes(), result -> attempt(grant, result, respond)), executor)
                .thenCompose(attempt -> {
                    if (attempt.response() != null) {
                        return CompletableFuture.completedFuture(attempt.response());
                    }
                    CompletableFuture<Grant> larger = new CompletableFuture<>();
                    var unused = core.core()
                            .admission()
                            .admit(call.caller(), Lane.READ, attempt.neededBytes(), Runnable::run, larger::complete);
                    return read(call, session, larger, respond);
                });
    }

    /** The response, or else the memory that the first batch needs. */
    private record Attempt(@Nullable FetchResponseData response, int neededBytes) {}

    private static Attempt attempt(Grant grant, FetchResult result, Function<FetchResult, FetchResponseData> respond) {
        if (result.neededBytes() > 0) {
            grant.close();
            return new Attempt(null, result.neededBytes());
        }
        grant.settle(result.bytes());
        return new Attempt(respond.apply(result), 0);
    }

    private FetchResponseData response(
            Call call, List<Wanted> all, List<Wanted> read, FetchResult result, int maxBytes) {
        GapMemory memory = new GapMemory(core.core().admission(), call, maxBytes - result.bytes());
        // By identity: the hash code of a topic includes all its partitions.
        IdentityHashMap<Wanted, FetchAnswer> answers = new IdentityHashMap<>();
        result.answers().forEach(answer -> answers.put(read.get(answer.part()), answer));
        Throttle throttle = call.throttles().reads();
        throttle.charge(result.bytes());
        FetchResponseData response = new FetchResponseData().setThrottleTimeMs(throttle.delayMillis());
        IdentityHashMap<FetchTopic, FetchableTopicResponse> topics = new IdentityHashMap<>();
        for (Wanted wanted : all) {
            FetchableTopicResponse topic = topics.computeIfAbsent(wanted.topic(), from -> {
                FetchableTopicResponse made =
                        new FetchableTopicResponse().setTopic(from.topic()).setTopicId(from.topicId());
                response.responses().add(made);
                return made;
            });
            topic.partitions().add(partition(call, wanted, answers.get(wanted), memory));
        }
        return response;
    }

    private PartitionData partition(Call call, Wanted wanted, @Nullable FetchAnswer answer, GapMemory memory) {
        PartitionData data = new PartitionData()
                .setPartitionIndex(wanted.partition().partition())
                .setErrorCode(wanted.error())
                .setHighWatermark(KafkaCore.NONE)
                .setLastStableOffset(KafkaCore.NONE)
                .setLogStartOffset(KafkaCore.NONE)
                .setRecords(KafkaRecords.none());
        if (answer instanceof FetchAnswer.Failed failed) {
            fill(data, failed.status());
            if (failed.fault().detail() instanceof Fault.OffsetRange range) {
                core.traffic()
                        .outOfRange(
                                call.clientId(),
                                failed.fault().resource(),
                                wanted.offset(),
                                range.logStart(),
                                range.logEnd());
            }
            boolean byId = !Uuid.ZERO_UUID.equals(wanted.topic().topicId());
            data.setErrorCode(ErrorTable.code(failed.fault().code(), ErrorTable.Family.READ, byId));
        } else if (answer instanceof FetchAnswer.Records records) {
            fill(data, records.status());
            records.aborted()
                    .forEach(one -> data.abortedTransactions()
                            .add(new FetchResponseData.AbortedTransaction()
                                    .setProducerId(one.producerId())
                                    .setFirstOffset(one.firstOffset())));
            long offset = wanted.offset();
            boolean isGap = !records.batches().hasRemaining() && records.nextOffset() > offset;
            if (isGap && !wanted.isForLink()) {
                call.gaps()
                        .told(
                                wanted.topic().topic(),
                                wanted.topic().topicId(),
                                wanted.partition().partition(),
                                wanted.partition().fetchOffset(),
                                records.nextOffset());
            }
            data.setRecords(isGap ? gap(call, wanted, records, memory) : KafkaRecords.of(records.batches()));
        }
        return data;
    }

    private BaseRecords gap(Call call, Wanted wanted, FetchAnswer.Records records, GapMemory memory) {
        long last = records.nextOffset() - 1;
        if (wanted.isForLink()) {
            return gapForLink(call, wanted, last);
        }
        int epoch = records.status().leaderEpoch();
        if (call.version() > TrailingGap.LAST_VERSION_THAT_NEEDS_A_RECORD) {
            return KafkaRecords.gap(wanted.offset(), last, epoch);
        }
        try {
            return TrailingGap.afterLastBatch(place(call, wanted), wanted.offset(), last, epoch, memory::reserve);
        } catch (FaultException e) {
            return BlockPendingException.of(e) != null
                    ? KafkaRecords.none() // the client repeats its request
                    : KafkaRecords.gap(wanted.offset(), last, epoch); // the last batch cannot be read
        }
    }

    private BaseRecords gapForLink(Call call, Wanted wanted, long last) {
        try {
            return KafkaRecords.gap(wanted.offset(), last, LinkReads.epochAt(place(call, wanted), last));
        } catch (FaultException e) {
            return KafkaRecords.none(); // the link repeats its request
        }
    }

    private Place place(Call call, Wanted wanted) {
        FetchQuery.Part part = part(wanted);
        return core.core().partitions().place(call.caller(), part.topicId(), part.topic(), part.partition());
    }

    private static void fill(PartitionData data, @Nullable PartitionStatus status) {
        if (status != null) {
            data.setHighWatermark(status.logEnd())
                    .setLastStableOffset(status.lastStableOffset())
                    .setLogStartOffset(status.logStart());
        }
    }

    /**
     * Returns the error for a client that knows an older or a newer leader epoch. The client must refresh its metadata
     * first.
     */
    private short epochError(Call call, FetchTopic wanted, FetchPartition partition) {
        return core.epochError(call, topic(call, wanted), partition.partition(), partition.currentLeaderEpoch());
    }

    private @Nullable Topic topic(Call call, FetchTopic wanted) {
        UUID id = KafkaCore.id(wanted.topicId());
        return id == null ? core.topic(call, wanted.topic()) : core.topic(call, id);
    }

    private int bounded(int bytes) {
        return bytes <= 0 ? core.maxResponseBytes() : Math.min(bytes, core.maxResponseBytes());
    }
}
