package io.millrace.kafka.api.group;

import com.google.common.collect.ImmutableSet;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.routing.Waiting;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.group.KafkaGroupCoordinator;
import io.millrace.kafka.group.TopicPattern;
import io.millrace.kafka.group.state.Action;
import io.millrace.kafka.group.state.Assignor;
import io.millrace.kafka.group.state.ConsumerHeartbeat;
import io.millrace.kafka.group.state.NamedPartition;
import io.millrace.kafka.group.state.Snapshot;
import io.millrace.replication.state.PartitionId;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ConsumerGroupHeartbeatResponseData;
import org.jspecify.annotations.Nullable;

/** Joins or leaves a group of the consumer protocol, extends a member's session, and exchanges its partitions. */
record ConsumerGroupHeartbeat(KafkaCore core, KafkaGroupCoordinator groups)
        implements Api.Handler<ConsumerGroupHeartbeatRequestData> {
    private static final int FIRST_WITH_OWN_MEMBER_ID = 1;
    static final int PARTITION_BYTES = 24;

    @Override
    public CompletableFuture<ConsumerGroupHeartbeatResponseData> answer(
            ConsumerGroupHeartbeatRequestData request, Call call) {
        // Most heartbeats have neither lists nor a pattern, and are cheap enough for the event loop.
        boolean isPlain = request.subscribedTopicNames() == null
                && request.subscribedTopicRegex() == null
                && request.topicPartitions() == null;
        return CompletableFuture.completedFuture(request)
                .thenComposeAsync(same -> process(same, call), isPlain ? Runnable::run : core.workers())
                .exceptionally(failure -> {
                    Fault fault = Waiting.faultOf(failure, "");
                    return failed(
                            fault.code() == ErrorCode.GROUP_HAS_MEMBERS
                                    ? KafkaError.GROUP_ID_NOT_FOUND
                                    : GroupFaults.code(failure),
                            fault.message());
                });
    }

    private CompletableFuture<ConsumerGroupHeartbeatResponseData> process(
            ConsumerGroupHeartbeatRequestData request, Call call) {
        ConsumerGroupHeartbeatResponseData refusal = refusal(request, call);
        if (refusal != null) {
            return CompletableFuture.completedFuture(refusal);
        }
        ConsumerHeartbeat beat = heartbeat(request, call);
        return groups.heartbeat(call.login(), request.groupId(), beat).thenCompose(result -> {
            Set<NamedPartition> assigned = result.assignment();
            long bytes = assigned == null ? 0 : (long) PARTITION_BYTES * assigned.size();
            return LargeResponses.build(core, call, bytes, () -> response(beat.id(), result));
        });
    }

    private static @Nullable ConsumerGroupHeartbeatResponseData refusal(
            ConsumerGroupHeartbeatRequestData request, Call call) {
        call.caller().require(Operation.READ, Resource.group(request.groupId()));
        String malformed = malformed(request, call.version());
        if (malformed != null) {
            return failed(KafkaError.INVALID_REQUEST, malformed);
        }
        for (String topic : Objects.requireNonNullElse(request.subscribedTopicNames(), List.<String>of())) {
            if (!call.caller().mayOrReport(Operation.DESCRIBE, Resource.topic(topic))) {
                return failed(
                        KafkaError.TOPIC_AUTHORIZATION_FAILED,
                        "Not authorized to describe topic " + GroupFaults.printable(topic) + ".");
            }
        }
        if (request.serverAssignor() != null && !Assignor.labels().contains(request.serverAssignor())) {
            return failed(
                    KafkaError.UNSUPPORTED_ASSIGNOR,
                    "Unknown assignor " + GroupFaults.printable(request.serverAssignor())
                            + ". Set group.remote.assignor to " + String.join(" or ", Assignor.labels()) + ".");
        }
        String invalid =
                request.subscribedTopicRegex() == null ? null : TopicPattern.error(request.subscribedTopicRegex());
        return invalid == null ? null : failed(KafkaError.INVALID_REGULAR_EXPRESSION, invalid);
    }

    private static @Nullable String malformed(ConsumerGroupHeartbeatRequestData request, short version) {
        boolean isJoin = request.memberEpoch() == ConsumerHeartbeat.JOIN;
        if (request.memberId().isBlank() && (!isJoin || version >= FIRST_WITH_OWN_MEMBER_ID)) {
            return "The member ID must not be empty.";
        }
        if (request.memberId().chars().anyMatch(Character::isISOControl)) {
            return "The member ID must not contain control characters.";
        }
        if (Stream.of(request.groupId(), request.instanceId(), request.rackId())
                .anyMatch(id -> id != null && id.isBlank())) {
            return "The group ID, the instance ID and the rack ID must not be empty.";
        }
        if (request.memberEpoch()
                < (request.instanceId() == null ? ConsumerHeartbeat.LEAVE : ConsumerHeartbeat.LEAVE_TEMPORARILY)) {
            return "The member epoch must be at least -1, or -2 with an instance ID.";
        }
        var owned = request.topicPartitions();
        if (owned != null
                && owned.stream().flatMap(one -> one.partitions().stream()).anyMatch(number -> number < 0)) {
            return "Partition numbers must not be negative.";
        }
        boolean isSubscribed = request.subscribedTopicNames() != null || request.subscribedTopicRegex() != null;
        return isJoin && (request.rebalanceTimeoutMs() < 0 || !isSubscribed || owned == null || !owned.isEmpty())
                ? "A joining member must send a rebalance timeout, a subscription and an empty list of partitions."
                : null;
    }

    private static ConsumerHeartbeat heartbeat(ConsumerGroupHeartbeatRequestData request, Call call) {
        return new ConsumerHeartbeat(
                request.memberId().isBlank() ? UUID.randomUUID().toString() : request.memberId(),
                GroupFaults.orEmpty(request.instanceId()),
                GroupFaults.printable(call.clientId()),
                call.address(),
                request.memberEpoch(),
                request.rebalanceTimeoutMs(),
                request.subscribedTopicNames() == null ? null : ImmutableSet.copyOf(request.subscribedTopicNames()),
                request.subscribedTopicRegex(),
                request.serverAssignor(),
                request.rackId(),
                request.topicPartitions() == null ? null : owned(request));
    }

    /** Returns a sorted set, because the client could choose ids whose hashes collide. */
    private static Set<PartitionId> owned(ConsumerGroupHeartbeatRequestData request) {
        Set<PartitionId> owned =
                new TreeSet<>(Comparator.comparing(PartitionId::topic).thenComparingInt(PartitionId::number));
        for (var topic : request.topicPartitions()) {
            UUID id = KafkaCore.id(topic.topicId());
            if (id != null) {
                topic.partitions().forEach(number -> owned.add(new PartitionId(id, number)));
            }
        }
        return owned;
    }

    private static ConsumerGroupHeartbeatResponseData response(String member, Action.Reconciled result) {
        if (result.error() != KafkaError.NONE) {
            return failed(result.error(), message(result.error()));
        }
        ConsumerGroupHeartbeatResponseData response = new ConsumerGroupHeartbeatResponseData()
                .setMemberId(member)
                .setMemberEpoch(result.epoch())
                .setHeartbeatIntervalMs(result.intervalMillis());
        Set<NamedPartition> assigned = result.assignment();
        return assigned == null
                ? response
                : response.setAssignment(new ConsumerGroupHeartbeatResponseData.Assignment()
                        .setTopicPartitions(NamedPartition.byTopic(assigned).stream()
                                .map(topic -> new ConsumerGroupHeartbeatResponseData.TopicPartitions()
                                        .setTopicId(KafkaCore.id(topic.id()))
                                        .setPartitions(topic.numbers()))
                                .toList()));
    }

    /** Explains the errors that clients pass to the application. */
    static @Nullable String message(short error) {
        return switch (error) {
            case KafkaError.GROUP_ID_NOT_FOUND ->
                "The group cannot change to the consumer protocol, because its classic members depend on their own"
                        + " assignor. Stop them, or use another group name.";
            case KafkaError.GROUP_MAX_SIZE_REACHED ->
                "The group has reached kafka.group-max-members, or " + Snapshot.MAX_BYTES
                        + " bytes of subscriptions and assignments. Use fewer members or topics.";
            case KafkaError.UNRELEASED_INSTANCE_ID ->
                "Another member has this group.instance.id. Close it, or wait until its session expires.";
            case KafkaError.FENCED_INSTANCE_ID ->
                "Another member has taken this group.instance.id. Give each consumer its own.";
            default -> null;
        };
    }

    private static ConsumerGroupHeartbeatResponseData failed(short error, @Nullable String message) {
        return new ConsumerGroupHeartbeatResponseData().setErrorCode(error).setErrorMessage(message);
    }
}
