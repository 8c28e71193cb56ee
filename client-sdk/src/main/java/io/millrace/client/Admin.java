package io.millrace.client;

import static io.millrace.v1.AdminServiceGrpc.getAddPartitionsMethod;
import static io.millrace.v1.AdminServiceGrpc.getAlterTopicConfigMethod;
import static io.millrace.v1.AdminServiceGrpc.getCreateTopicMethod;
import static io.millrace.v1.AdminServiceGrpc.getDeleteTopicMethod;
import static io.millrace.v1.AdminServiceGrpc.getDescribeTopicMethod;
import static io.millrace.v1.AdminServiceGrpc.getEraseRecordsMethod;
import static io.millrace.v1.AdminServiceGrpc.getListTopicsMethod;
import static io.millrace.v1.AdminServiceGrpc.getPlanDeletionMethod;
import static io.millrace.v1.AdminServiceGrpc.getSetTopicReadOnlyMethod;
import static io.millrace.v1.AdminServiceGrpc.getTrimTopicMethod;
import static io.millrace.v1.FetchServiceGrpc.getListOffsetsMethod;

import com.google.protobuf.ByteString;
import io.millrace.client.admin.ClusterAdmin;
import io.millrace.client.admin.DeletionPlan;
import io.millrace.client.admin.ErasureReceipt;
import io.millrace.client.cluster.ClusterView;
import io.millrace.client.cluster.PartitionCalls;
import io.millrace.client.cluster.UnaryCalls;
import io.millrace.client.transport.ServerStream;
import io.millrace.client.transport.Unary;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultCodec;
import io.millrace.error.FaultException;
import io.millrace.v1.AddPartitionsRequest;
import io.millrace.v1.AlterTopicConfigRequest;
import io.millrace.v1.CreateTopicRequest;
import io.millrace.v1.DeleteTopicRequest;
import io.millrace.v1.DescribeTopicRequest;
import io.millrace.v1.EraseRecordsRequest;
import io.millrace.v1.ListOffsetsRequest;
import io.millrace.v1.ListTopicsRequest;
import io.millrace.v1.ListTopicsResponse;
import io.millrace.v1.OffsetAnswer;
import io.millrace.v1.OffsetQuery;
import io.millrace.v1.PlanDeletionRequest;
import io.millrace.v1.RecordPlace;
import io.millrace.v1.SetTopicReadOnlyRequest;
import io.millrace.v1.TrimTopicRequest;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;

/**
 * Administration of topics and of the cluster. Thread safe. Each call blocks for at most the client's request timeout
 * and throws a {@link MillraceException} on failure. If the response to a create or delete request is lost, the call
 * throws an {@link IndeterminateException}; check the outcome before retrying.
 */
public final class Admin extends ClusterAdmin {
    private static final int TOPICS_PER_PAGE = 1_000;

    private final ClusterView cluster;
    private final PartitionCalls calls;
    private final Positions positions;

    private final UnaryCalls brokers;

    Admin(UnaryCalls brokers, Positions positions) {
        super(brokers);
        this.cluster = brokers.cluster();
        this.calls = new PartitionCalls(cluster);
        this.positions = positions;
        this.brokers = brokers;
    }

    public TopicDescription createTopic(NewTopic topic) {
        return create(topic, false);
    }

    /** Creates the topic unless it exists. An existing topic is not changed. */
    public TopicDescription createTopicIfAbsent(NewTopic topic) {
        try {
            return createTopic(topic);
        } catch (InvalidRequestException e) {
            if (e.code() != ErrorCode.TOPIC_ALREADY_EXISTS) {
                throw e;
            }
            return describeTopic(topic.name());
        }
    }

    /** Validates a topic without creating it, and returns the topic that would be created. */
    public TopicDescription validateTopic(NewTopic topic) {
        return create(topic, true);
    }

    private TopicDescription create(NewTopic topic, boolean validateOnly) {
        CreateTopicRequest.Builder request = CreateTopicRequest.newBuilder()
                .setName(topic.name())
                .setPartitions(topic.partitions())
                .setReplication(topic.replication())
                .putAllConfig(topic.config())
                .setBeside(topic.beside())
                .setValidateOnly(validateOnly);
        if (!topic.hasDefaultPlacement()) {
            request.setPlacement(Wire.placement(topic.placement())).setExplicitPlacement(true);
        }
        return Wire.topic(
                brokers.call(Unary.of(getCreateTopicMethod()), request.build()).getTopic());
    }

    /** Returns all topics, sorted by name, without the offsets and sizes of their partitions. */
    public List<TopicDescription> listTopics() {
        return list(ListTopicsRequest.newBuilder()).stream()
                .map(Wire::topic)
                .sorted(Comparator.comparing(TopicDescription::name))
                .toList();
    }

    /**
     * The size of a topic.
     *
     * @param records including transaction markers and aborted records
     * @param bytes of one replica
     */
    public record TopicSize(long records, long bytes) {}

    /** Returns the sizes of all topics by name, without those of which a leader has not responded in time. */
    public Map<String, TopicSize> topicSizes() {
        Map<String, TopicSize> sizes = new TreeMap<>();
        for (var topic :
                list(ListTopicsRequest.newBuilder().setWithoutPartitions(true).setWithSizes(true))) {
            if (topic.hasRecords()) {
                sizes.put(topic.getName(), new TopicSize(topic.getRecords(), topic.getBytes()));
            }
        }
        return sizes;
    }

    private List<io.millrace.v1.TopicDescription> list(ListTopicsRequest.Builder request) {
        List<io.millrace.v1.TopicDescription> all = new ArrayList<>();
        ListTopicsResponse page;
        do {
            page = brokers.call(
                    Unary.of(getListTopicsMethod()),
                    request.setPageSize(TOPICS_PER_PAGE).build());
            all.addAll(page.getTopicsList());
            if (page.getHasMore()) { // a broker without support for pages returns all topics
                request.setAfter(all.get(all.size() - 1).getName());
            }
        } while (page.getHasMore());
        return all;
    }

    /** Describes a topic, including the offsets and sizes of its partitions. */
    public TopicDescription describeTopic(String name) {
        DescribeTopicRequest request =
                DescribeTopicRequest.newBuilder().setName(name).build();
        return Wire.topic(
                brokers.call(Unary.of(getDescribeTopicMethod()), request).getTopic());
    }

    /** Permanently deletes a topic and its records. */
    public void deleteTopic(String name) {
        brokers.call(
                Unary.of(getDeleteTopicMethod()),
                DeleteTopicRequest.newBuilder().setName(name).build());
        cluster.forget(name);
    }

    /** Returns what {@link #deleteTopic} would delete, without changing anything. */
    public DeletionPlan planDeleteTopic(String name) {
        return plan(PlanDeletionRequest.newBuilder()
                .setDelete(DeleteTopicRequest.newBuilder().setName(name)));
    }

    /**
     * Changes a topic's configuration.
     *
     * @param set the keys to set, with their new values
     * @param reset the keys to reset to their defaults
     */
    public TopicDescription alterTopicConfig(String name, Map<String, String> set, Collection<String> reset) {
        return Wire.topic(brokers.call(Unary.of(getAlterTopicConfigMethod()), alterRequest(name, set, reset))
                .getTopic());
    }

    /** Returns the records that {@link #alterTopicConfig} would let expire at once, without changing anything. */
    public DeletionPlan planAlterTopicConfig(String name, Map<String, String> set, Collection<String> reset) {
        return plan(PlanDeletionRequest.newBuilder().setAlter(alterRequest(name, set, reset)));
    }

    private static AlterTopicConfigRequest alterRequest(
            String name, Map<String, String> set, Collection<String> reset) {
        return AlterTopicConfigRequest.newBuilder()
                .setName(name)
                .putAllSet(set)
                .addAllReset(reset)
                .build();
    }

    /**
     * Adds partitions to a topic, and keeps the order of each key. With placement MODULO, that needs a multiple of the present
     * number.
     *
     * @param count the new total number of partitions
     * @throws InvalidRequestException if the order would break, or the topic has records and is compacted or
     *     deduplicates by message ID
     */
    public TopicDescription addPartitions(String name, int count) {
        return addPartitions(name, count, false);
    }

    /** As {@link #addPartitions(String, int)}, even if a key's new records can then be read before its old ones, or
     * an earlier message ID can be stored again. */
    public TopicDescription addPartitionsAllowingReordering(String name, int count) {
        return addPartitions(name, count, true);
    }

    private TopicDescription addPartitions(String name, int count, boolean allowsReordering) {
        AddPartitionsRequest request = AddPartitionsRequest.newBuilder()
                .setName(name)
                .setCount(count)
                .setAllowReordering(allowsReordering)
                .build();
        TopicDescription topic = Wire.topic(
                brokers.call(Unary.of(getAddPartitionsMethod()), request).getTopic());
        cluster.forget(name);
        return topic;
    }

    /** Makes a topic refuse new records, or accept them again. Open transactions can still end. Idempotent. */
    public TopicDescription setReadOnly(String name, boolean readOnly) {
        var request = SetTopicReadOnlyRequest.newBuilder().setName(name).setReadOnly(readOnly);
        return Wire.topic(brokers.call(Unary.of(getSetTopicReadOnlyMethod()), request.build())
                .getTopic());
    }

    /**
     * Permanently deletes the records below the given offsets. All offsets are validated before any partition is
     * trimmed, and an offset below the log start has no effect. Idempotent.
     *
     * @param starts the first offset to keep, by partition number
     * @return the new log start offset of each partition
     * @throws OffsetOutOfRangeException if an offset is above the log end
     */
    public SortedMap<Integer, Long> trimTopic(String name, Map<Integer, Long> starts) {
        SortedMap<Integer, Long> begun = new TreeMap<>();
        brokers.call(Unary.of(getTrimTopicMethod()), trimRequest(name, starts))
                .getPartitionsList()
                .forEach(one -> begun.put(one.getPartition(), one.getLogStart()));
        return begun;
    }

    /** Returns what {@link #trimTopic} would delete, without changing anything. */
    public DeletionPlan planTrimTopic(String name, Map<Integer, Long> starts) {
        return plan(PlanDeletionRequest.newBuilder().setTrim(trimRequest(name, starts)));
    }

    private static TrimTopicRequest trimRequest(String name, Map<Integer, Long> starts) {
        TrimTopicRequest.Builder request = TrimTopicRequest.newBuilder().setName(name);
        starts.forEach((partition, start) ->
                request.addPartitionsBuilder().setPartition(partition).setLogStart(start));
        return request.build();
    }

    private DeletionPlan plan(PlanDeletionRequest.Builder request) {
        var plan = brokers.call(Unary.of(getPlanDeletionMethod()), request.build());
        return new DeletionPlan(
                plan.getRecords(),
                plan.getCompactedRecords(),
                plan.getGroupsList(),
                plan.getQueuesList(),
                plan.getHasUnnamed());
    }

    /**
     * Erases all existing records whose key has exactly these bytes from the files of all replicas. Other records keep their offsets.
     *
     * <p>Blocks without a timeout until the erasure is complete, or only unreachable or unrepairable replicas remain;
     * the receipt lists them. An interrupt ends the wait. Idempotent.
     *
     * @param listener called periodically with the progress, on the calling thread
     */
    public ErasureReceipt eraseKey(String topic, byte[] key, Consumer<ErasureReceipt.Progress> listener) {
        return erase(
                EraseRecordsRequest.newBuilder()
                        .setTopic(topic)
                        .setKey(ByteString.copyFrom(key))
                        .build(),
                listener);
    }

    /**
     * Erases the records that a {@linkplain MillraceClient#search search} for this key finds: those with its UTF-8 bytes,
     * and those whose key decodes to it with its schema. See {@link #eraseKey(String, byte[], Consumer)}.
     */
    public ErasureReceipt eraseKey(String topic, String key, Consumer<ErasureReceipt.Progress> listener) {
        if (!StandardCharsets.UTF_8.newEncoder().canEncode(key)) {
            throw new IllegalArgumentException("The key has an unpaired surrogate, so it is not text.");
        }
        return erase(
                EraseRecordsRequest.newBuilder().setTopic(topic).setTextKey(key).build(), listener);
    }

    /**
     * Erases a single record; see {@link #eraseKey}.
     *
     * @throws OffsetOutOfRangeException if the offset has not been written yet
     */
    public ErasureReceipt eraseRecord(
            TopicPartition partition, long offset, Consumer<ErasureReceipt.Progress> listener) {
        return erase(
                EraseRecordsRequest.newBuilder()
                        .setTopic(partition.topic())
                        .setRecord(RecordPlace.newBuilder()
                                .setPartition(partition.partition())
                                .setOffset(offset))
                        .build(),
                listener);
    }

    private ErasureReceipt erase(EraseRecordsRequest request, Consumer<ErasureReceipt.Progress> listener) {
        AtomicReference<ErasureReceipt> receipt = new AtomicReference<>();
        brokers.stream(ServerStream.of(getEraseRecordsMethod()), request, event -> {
            if (event.hasProgress()) {
                listener.accept(ErasureWire.progress(event.getProgress()));
            } else if (event.hasReceipt()) {
                receipt.set(ErasureWire.receipt(event.getReceipt()));
            }
        });
        ErasureReceipt found = receipt.get();
        if (found == null) {
            throw Failures.of(
                    Fault.unknown(
                            ErrorCode.UNKNOWN_OUTCOME,
                            "topic/" + request.getTopic(),
                            "The broker did not return an erasure receipt. Retry the erasure."),
                    null);
        }
        return found;
    }

    /** Looks up the offset of {@code place} in each partition. */
    public Map<TopicPartition, FoundOffset> offsets(Collection<TopicPartition> partitions, StartAt place) {
        Map<TopicPartition, FoundOffset> found = new TreeMap<>();
        listOffsets(
                        partitions,
                        OffsetQuery.newBuilder()
                                .setPoint(Wire.startPoint(place))
                                .build())
                .forEach((partition, answer) -> found.put(
                        partition,
                        new FoundOffset(
                                answer.getOffset(),
                                answer.getTimestampMillis(),
                                answer.getLogStart(),
                                answer.getLogEnd(),
                                answer.getSkippedBefore())));
        return found;
    }

    Map<TopicPartition, OffsetAnswer> listOffsets(Collection<TopicPartition> partitions, OffsetQuery query) {
        try {
            Map<TopicPartition, OffsetAnswer> found = new TreeMap<>();
            calls.forEachPartition(
                    partitions,
                    TopicPartition::topic,
                    TopicPartition::partition,
                    Unary.of(getListOffsetsMethod()),
                    parts -> {
                        ListOffsetsRequest.Builder request = ListOffsetsRequest.newBuilder();
                        parts.forEach(each -> request.addQueries(
                                query.toBuilder().setTopic(each.topic()).setPartition(each.partition())));
                        return request.build();
                    },
                    response -> response.getAnswersList(),
                    answer -> answer.hasError() ? FaultCodec.decode(answer.getError()) : null,
                    found::put,
                    brokers.timeoutNanos());
            return found;
        } catch (FaultException e) {
            throw Failures.of(e);
        }
    }

    /** Returns a group's committed offsets for all partitions of a topic, sorted by partition. */
    public List<GroupPosition> positions(String group, String topic) {
        return positions.of(group, topic);
    }
}
