package io.millrace.kafka.api.group;

import com.google.common.collect.ImmutableSet;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.KafkaCore;
import io.millrace.kafka.api.call.Call;
import io.millrace.kafka.fault.KafkaError;
import io.millrace.kafka.group.KafkaGroupCoordinator;
import io.millrace.kafka.group.state.Action;
import io.millrace.kafka.group.state.ConsumerHeartbeat;
import io.millrace.kafka.group.state.NamedPartition;
import io.millrace.kafka.group.state.WholeTopics;
import io.millrace.protocol.Faults;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import org.apache.kafka.common.message.ShareGroupHeartbeatRequestData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData.Assignment;
import org.apache.kafka.common.message.ShareGroupHeartbeatResponseData.TopicPartitions;
import org.jspecify.annotations.Nullable;

/** Joins or leaves a share group, extends a member's session, and returns its partitions. */
record ShareGroupHeartbeat(KafkaCore core, KafkaGroupCoordinator groups)
        implements Api.Handler<ShareGroupHeartbeatRequestData> {

    private static final int TOPIC_BYTES = 128;

    @Override
    public CompletableFuture<ShareGroupHeartbeatResponseData> answer(
            ShareGroupHeartbeatRequestData request, Call call) {
        return CompletableFuture.completedFuture(request)
                .thenCompose(same -> process(same, call))
                .exceptionally(failure -> {
                    short error = GroupFaults.code(failure);
                    return failed(
                            error == KafkaError.NON_EMPTY_GROUP ? KafkaError.GROUP_ID_NOT_FOUND : error,
                            GroupFaults.message(failure));
                });
    }

    private CompletableFuture<ShareGroupHeartbeatResponseData> process(
            ShareGroupHeartbeatRequestData request, Call call) {
        call.caller().require(Operation.READ, Resource.group(request.groupId()));
        check(request);
        List<String> topics = request.subscribedTopicNames();
        for (String topic : Objects.requireNonNullElse(topics, List.<String>of())) {
            // A subscription creates a queue, so the right to describe the topic is not enough.
            if (!call.caller().mayOrReport(Operation.READ, Resource.topic(topic))) {
                return CompletableFuture.completedFuture(failed(
                        KafkaError.TOPIC_AUTHORIZATION_FAILED,
                        "Not authorized to read topic " + GroupFaults.printable(topic) + "."));
            }
        }
        // A share consumer owns no partition, so it has none to release.
        ConsumerHeartbeat beat = new ConsumerHeartbeat(
                request.memberId(),
                "",
                GroupFaults.printable(call.clientId()),
                call.address(),
                request.memberEpoch(),
                0,
                topics == null ? null : ImmutableSet.copyOf(topics),
                null,
                null,
                request.rackId(),
                Set.of());
        CompletableFuture<Void> opened = beat.epoch() == ConsumerHeartbeat.JOIN
                ? groups.openShare(call.caller(), request.groupId())
                : CompletableFuture.completedFuture(null);
        return opened.thenCompose(done -> groups.shareHeartbeat(call.login(), request.groupId(), beat))
                .thenCompose(result -> {
                    Set<NamedPartition> assigned = result.assignment();
                    long bytes = assigned == null ? 0 : bytes(assigned);
                    return LargeResponses.build(core, call, bytes, () -> response(beat.id(), result));
                });
    }

    /** Returns the size of an assignment in a response. */
    static long bytes(Set<NamedPartition> assigned) {
        return (long) TOPIC_BYTES * assigned.size() + Integer.BYTES * WholeTopics.count(assigned);
    }

    private static void check(ShareGroupHeartbeatRequestData request) {
        if (request.groupId().isBlank()
                || request.memberId().isBlank()
                || request.memberId().chars().anyMatch(Character::isISOControl)) {
            throw Faults.invalid("", "The group ID and the member ID must not be empty or contain control characters.");
        }
        if (request.memberEpoch() < ConsumerHeartbeat.LEAVE) {
            throw Faults.invalid("", "The member epoch must be at least -1.");
        }
        if (request.memberEpoch() == ConsumerHeartbeat.JOIN && request.subscribedTopicNames() == null) {
            throw Faults.invalid("", "A joining member must send its topics.");
        }
    }

    private static ShareGroupHeartbeatResponseData response(String member, Action.Reconciled result) {
        if (result.error() != KafkaError.NONE) {
            return failed(result.error(), ConsumerGroupHeartbeat.message(result.error()));
        }
        ShareGroupHeartbeatResponseData response = new ShareGroupHeartbeatResponseData()
                .setMemberId(member)
                .setMemberEpoch(result.epoch())
                .setHeartbeatIntervalMs(result.intervalMillis());
        Set<NamedPartition> assigned = result.assignment();
        return assigned == null
                ? response
                : response.setAssignment(new Assignment()
                        .setTopicPartitions(assigned.stream()
                                .map(last -> new TopicPartitions()
                                        .setTopicId(KafkaCore.id(last.id().topic()))
                                        .setPartitions(WholeTopics.numbers(last)))
                                .toList()));
    }

    private static ShareGroupHeartbeatResponseData failed(short error, @Nullable String message) {
        return new ShareGroupHeartbeatResponseData().setErrorCode(error).setErrorMessage(message);
    }
}
