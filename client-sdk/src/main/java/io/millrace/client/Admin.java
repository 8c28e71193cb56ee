package io.millrace.client;

import static io.millrace.v1.AdminServiceGrpc.getAddPartitionsMethod;
import static io.millrace.v1.AdminServiceGrpc.getAlterTopicConfigMethod;
import static io.millrace.v1.AdminServiceGrpc.getCanStopBrokerMethod;
import static io.millrace.v1.AdminServiceGrpc.getChangeBrokerMethod;
import static io.millrace.v1.AdminServiceGrpc.getCreateTopicMethod;
import static io.millrace.v1.AdminServiceGrpc.getDeleteTopicMethod;
import static io.millrace.v1.AdminServiceGrpc.getDescribeClusterMethod;
import static io.millrace.v1.AdminServiceGrpc.getDescribeTopicMethod;
import static io.millrace.v1.AdminServiceGrpc.getEraseRecordsMethod;
import static io.millrace.v1.AdminServiceGrpc.getFinalizeFormatsMethod;
import static io.millrace.v1.AdminServiceGrpc.getListTopicsMethod;
import static io.millrace.v1.AdminServiceGrpc.getReadHistoryMethod;
import static io.millrace.v1.AdminServiceGrpc.getSetReplicationMethod;
import static io.millrace.v1.AdminServiceGrpc.getSetTopicReadOnlyMethod;
import static io.millrace.v1.AdminServiceGrpc.getTrimTopicMethod;
import static io.millrace.v1.AdminServiceGrpc.getVerifyReplicasMethod;
import static io.millrace.v1.BrokerServiceGrpc.getDescribeBrokerMethod;
import static io.millrace.v1.FetchServiceGrpc.getListOffsetsMethod;

import com.google.protobuf.ByteString;
import io.millrace.client.cluster.ClusterView;
import io.millrace.client.cluster.PartitionCalls;
import io.millrace.client.transport.ServerStream;
import io.millrace.client.transport.Unary;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultCodec;
import io.millrace.error.FaultException;
import io.millrace.management.BrokerDetails;
import io.millrace.management.wire.BrokerWire;
import io.millrace.v1.AddPartitionsRequest;
import io.millrace.v1.AlterTopicConfigRequest;
import io.millrace.v1.BrokerChange;
import io.millrace.v1.CanStopBrokerRequest;
import io.millrace.v1.CanStopBrokerResponse;
import io.millrace.v1.ChangeBrokerRequest;
import io.millrace.v1.CreateTopicRequest;
import io.millrace.v1.DeleteTopicRequest;
import io.millrace.v1.DescribeBrokerRequest;
import io.millrace.v1.DescribeClusterRequest;
import io.millrace.v1.DescribeTopicRequest;
import io.millrace.v1.EraseRecordsRequest;
import io.millrace.v1.FinalizeFormatsRequest;
import io.millrace.v1.ListOffsetsRequest;
import io.millrace.v1.ListTopicsRequest;
import io.millrace.v1.ListTopicsResponse;
import io.millrace.v1.OffsetAnswer;
import io.millrace.v1.OffsetQuery;
import io.millrace.v1.ReadHistoryRequest;
import io.millrace.v1.ReadHistoryResponse;
import io.millrace.v1.RecordPlace;
import io.millrace.v1.SetReplicationRequest;
import io.millrace.v1.SetTopicReadOnlyRequest;
import io.millrace.v1.TrimTopicRequest;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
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
public final class Admin {
    private static final int TOPICS_PER_PAGE = 1_000;
    private static final Duration STOP_CHECK_TIMEOUT = Duration.ofSeconds(10);

    private final ClusterView cluster;
    private final PartitionCalls calls;
    private final Positions positions;

    private final UnaryCalls brokers;

    Admin(ClusterView cluster, Positions positions, long timeoutNanos) {
        this.cluster = cluster;
        this.calls = new PartitionCalls(cluster);
        this.positions = positions;

        this.brokers = new UnaryCalls(cluster, timeoutNanos);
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
        List<TopicDescription> all = new ArrayList<>();
        ListTopicsRequest.Builder request = ListTopicsRequest.newBuilder().setPageSize(TOPICS_PER_PAGE);
        ListTopicsResponse page;
        do {
            page = brokers.call(Unary.of(getListTopicsMethod()), request.build());
            page.getTopicsList().forEach(topic -> all.add(Wire.topic(topic)));
            if (page.getHasMore()) { // a broker without support for pages returns all topics
                request.setAfter(all.get(all.size() - 1).name());
            }
        } while (page.getHasMore());
        all.sort(Comparator.comparing(TopicDescription::name));
        return List.copyOf(all);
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

    /**
     * Changes a topic's configuration.
     *
     * @param set the keys to set, with their new values
     * @param reset the keys to reset to their defaults
     */
    public TopicDescription alterTopicConfig(String name, Map<String, String> set, Collection<String> reset) {
        AlterTopicConfigRequest request = AlterTopicConfigRequest.newBuilder()
                .setName(name)
                .putAllSet(set)
                .addAllReset(reset)
                .build();
        return Wire.topic(
                brokers.call(Unary.of(getAlterTopicConfigMethod()), request).getTopic());
    }

    /**
     * Adds partitions to a topic. Keys may map to different partitions afterwards. Not allowed if the topic has a keyed
     * work queue.
     *
     * @param count the new total number of partitions
     */
    public TopicDescription addPartitions(String name, int count) {
        AddPartitionsRequest request =
                AddPartitionsRequest.newBuilder().setName(name).setCount(count).build();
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
        TrimTopicRequest.Builder request = TrimTopicRequest.newBuilder().setName(name);
        starts.forEach((partition, start) ->
                request.addPartitionsBuilder().setPartition(partition).setLogStart(start));
        SortedMap<Integer, Long> begun = new TreeMap<>();
        brokers.call(Unary.of(getTrimTopicMethod()), request.build())
                .getPartitionsList()
                .forEach(one -> begun.put(one.getPartition(), one.getLogStart()));
        return begun;
    }

    /** Describes the brokers, shards, replicas and health of the cluster. Takes a second if a broker is unreachable. */
    public ClusterDescription describeCluster() {
        return Wire.cluster(brokers.call(
                Unary.of(getDescribeClusterMethod()),
                DescribeClusterRequest.newBuilder().setWithHealth(true).build()));
    }

    /** Describes the version, listeners and settings of a broker. */
    public BrokerDetails describeBroker(int broker) {
        var request = DescribeBrokerRequest.newBuilder().setBroker(broker).build();
        return BrokerWire.decode(brokers.call(Unary.of(getDescribeBrokerMethod()), request));
    }

    /**
     * Returns the responding broker's metrics for the last hour.
     *
     * @param figures metric names, such as {@code group.lag.records}, or empty for all
     * @param of the topics, groups or queues to include, or empty for all
     */
    public FigureHistory history(Collection<String> figures, Collection<String> of) {
        ReadHistoryResponse answer = brokers.call(
                Unary.of(getReadHistoryMethod()),
                ReadHistoryRequest.newBuilder()
                        .addAllFigures(figures)
                        .addAllOf(of)
                        .build());
        return new FigureHistory(
                answer.getBroker(),
                Instant.ofEpochMilli(answer.getNewestMillis()),
                Duration.ofMillis(answer.getStepMillis()),
                answer.getSeriesList().stream()
                        .map(one -> new FigureHistory.Series(one.getFigure(), one.getOf(), one.getValuesList()))
                        .toList());
    }

    /**
     * Compares the replicas of each data shard at the same log index, and optionally reads all their data. Blocks
     * without a timeout until every shard has a result; an interrupt cancels the verification.
     */
    public void verifyReplicas(Verification.Request request, Verification.Listener listener) {
        brokers.stream(
                ServerStream.of(getVerifyReplicasMethod()),
                VerificationWire.request(request),
                event -> VerificationWire.tell(event, listener));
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

    /**
     * Checks whether a broker can stop without making a shard unavailable. Only replicas that catch up during the call
     * count, so it takes up to four seconds. The answer reserves nothing: stop one broker at a time.
     */
    public StopAssessment canStopBroker(int broker) {
        CanStopBrokerResponse response = brokers.await(
                Unary.of(getCanStopBrokerMethod()),
                CanStopBrokerRequest.newBuilder().setBroker(broker).build(),
                STOP_CHECK_TIMEOUT);
        return new StopAssessment(
                broker,
                response.getCanStop(),
                response.getObstaclesList().stream()
                        .map(one -> new StopAssessment.Obstacle(one.getShard(), one.getReason()))
                        .toList());
    }

    /**
     * Assigns a broker its share of replicas and leaders, and reverts its drain or removal. Returns once the moves are
     * planned; {@link #describeCluster} shows their progress. Idempotent, like the other broker changes.
     *
     * @return the planned moves
     */
    public List<ClusterDescription.Move> addBroker(int broker) {
        return change(BrokerChange.ADD, broker, 0);
    }

    /**
     * Moves all replicas and leaders off a broker.
     *
     * @throws InvalidRequestException if the remaining brokers cannot host them
     */
    public List<ClusterDescription.Move> drainBroker(int broker) {
        return change(BrokerChange.DRAIN, broker, 0);
    }

    /**
     * Gives every shard three or five replicas. Returns the planned moves.
     *
     * @throws InvalidRequestException if too few brokers are active
     */
    public List<ClusterDescription.Move> setReplication(int replication) {
        SetReplicationRequest request =
                SetReplicationRequest.newBuilder().setReplication(replication).build();
        return brokers.call(Unary.of(getSetReplicationMethod()), request).getMovesList().stream()
                .map(Wire::move)
                .toList();
    }

    /** Drains a running or failed broker by moving all its replicas to {@code successor}. */
    public List<ClusterDescription.Move> replaceBroker(int broker, int successor) {
        return change(BrokerChange.REPLACE, broker, successor);
    }

    /**
     * Removes a broker from the cluster. It is rejected until {@link #addBroker} readmits it.
     *
     * @throws InvalidRequestException if it still hosts replicas
     */
    public void removeBroker(int broker) {
        change(BrokerChange.REMOVE, broker, 0);
    }

    /**
     * Revokes a broker's certificates with an earlier notBefore time, and closes the inter-broker connections that use
     * them.
     *
     * @throws InvalidRequestException if the broker still uses such a certificate
     */
    public void revokeCertificates(int broker, Instant before) {
        brokers.call(
                Unary.of(getChangeBrokerMethod()),
                ChangeBrokerRequest.newBuilder()
                        .setChange(BrokerChange.REVOKE_CERTIFICATES)
                        .setBroker(broker)
                        .setCertificatesSinceMillis(before.toEpochMilli())
                        .build());
    }

    /**
     * Finalizes an upgrade. The cluster switches to the newest format version that all brokers support, and rejects
     * older brokers from then on. Fails if a broker is unreachable.
     *
     * @return the new format version, as in {@link ClusterDescription#formats}
     */
    public int finalizeFormats() {
        return brokers.call(Unary.of(getFinalizeFormatsMethod()), FinalizeFormatsRequest.getDefaultInstance())
                .getFormats();
    }

    private List<ClusterDescription.Move> change(BrokerChange change, int broker, int successor) {
        ChangeBrokerRequest request = ChangeBrokerRequest.newBuilder()
                .setChange(change)
                .setBroker(broker)
                .setSuccessor(successor)
                .build();
        return brokers.call(Unary.of(getChangeBrokerMethod()), request).getMovesList().stream()
                .map(Wire::move)
                .toList();
    }

    /** Returns the calls that control which shards store which partitions. */
    public Balancing balancing() {
        return new Balancing(brokers);
    }

    /** Returns the calls that limit what namespaces and users consume. */
    public Quotas quotas() {
        return new Quotas(brokers);
    }

    /** Returns the calls that take, list and restore backups. */
    public Backups backups() {
        return new Backups(brokers);
    }

    /** Returns the calls that copy topics from Kafka or from another Millrace cluster. */
    public Mirrors mirrors() {
        return new Mirrors(brokers);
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
                                answer.getLogEnd())));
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
