package io.millrace.broker.rpc.admin;

import io.grpc.stub.StreamObserver;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.admin.BalanceAdmin;
import io.millrace.broker.balance.Load;
import io.millrace.broker.load.LoadSurvey;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.layout.Balance;
import io.millrace.broker.metadata.layout.Reassignment;
import io.millrace.broker.reassign.Progress;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.Unary;
import io.millrace.protocol.Faults;
import io.millrace.v1.BalanceServiceGrpc;
import io.millrace.v1.ColocateTopicRequest;
import io.millrace.v1.ColocateTopicResponse;
import io.millrace.v1.DescribeBalanceRequest;
import io.millrace.v1.DescribeBalanceResponse;
import io.millrace.v1.ExcludedTopics;
import io.millrace.v1.MoveTopicRequest;
import io.millrace.v1.MoveTopicResponse;
import io.millrace.v1.ReassignmentDescription;
import io.millrace.v1.SetBalancingRequest;
import io.millrace.v1.SetBalancingResponse;
import io.millrace.v1.SetTopicBalanceRequest;
import io.millrace.v1.SetTopicBalanceResponse;
import io.millrace.v1.ShardBalance;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The gRPC service for the distribution of partitions. It only translates between messages and the core. */
public final class BalanceService extends BalanceServiceGrpc.BalanceServiceImplBase {
    private static final int MAX_NAMES = 10;

    private final BalanceAdmin admin;
    private final Errors errors;

    public BalanceService(BalanceAdmin admin, Errors errors) {
        this.admin = admin;
        this.errors = errors;
    }

    @Override
    public void describeBalance(DescribeBalanceRequest request, StreamObserver<DescribeBalanceResponse> responses) {
        Unary.answer(responses, errors, () -> {
            LoadSurvey.Reports reports = admin.reports(Callers.current());
            ClusterImage image = admin.metadata().image();
            Map<Long, Progress> progress = reports.progress();
            DescribeBalanceResponse.Builder response = DescribeBalanceResponse.newBuilder()
                    .setEnabled(image.layout().isBalancing())
                    .setWorking(reports.decision().isWorking())
                    .addAllWaits(reports.decision().waits())
                    .addAllShards(shards(image, reports))
                    .addAllExcluded(excluded(image, Callers.current()));
            image.layout()
                    .reassignments()
                    .forEach((id, one) -> response.addReassignments(description(one, progress.get(id))));
            image.layout().cancellations().forEach(one -> response.addCancellations(one.message()));
            return response.build();
        });
    }

    private static List<ShardBalance> shards(ClusterImage image, LoadSurvey.Reports reports) {
        Map<Integer, Load> loads = reports.loads();
        Map<Integer, Double> relative = reports.relativeLoads();
        return image.shards().values().stream()
                .filter(shard -> shard.kind() == ShardEntry.Kind.DATA)
                .map(shard -> {
                    Load load = loads.getOrDefault(shard.id(), Load.NONE);
                    return ShardBalance.newBuilder()
                            .setShard(shard.id())
                            .setState(text(shard.state()))
                            .setLoad(relative.getOrDefault(shard.id(), -1.0))
                            .setBytesPerSecond(load.bytesPerSecond())
                            .setBytes(load.bytes())
                            .setPartitions(image.topics().partitionsOfShards().getOrDefault(shard.id(), 0))
                            .setSlots(Collections.frequency(image.slots(), shard.id()))
                            .build();
                })
                .toList();
    }

    private static ReassignmentDescription description(Reassignment one, @Nullable Progress progress) {
        ReassignmentDescription.Builder description = ReassignmentDescription.newBuilder()
                .setId(one.id())
                .setSource(one.source())
                .setTarget(one.target())
                .setReason(text(one.reason()))
                .setPartitions(one.partitions().size())
                .setSlots(one.slots().size());
        if (!one.isOpen()) {
            description.setStep(text(one.outcome()) + ", cleaning up");
        } else if (progress == null) {
            description.setStep("starting").setWaitsFor("No leader of shard " + one.source() + " has started it.");
        } else {
            description
                    .setStep(progress.step())
                    .setRemainingBytes(progress.remainingBytes())
                    .setWaitsFor(progress.waitsFor());
        }
        return description.build();
    }

    private static List<ExcludedTopics> excluded(ClusterImage image, Caller caller) {
        Map<Balance, List<Topic>> byReason = image.topics().all().stream()
                .filter(topic -> topic.balance() != Balance.ON)
                .collect(Collectors.groupingBy(Topic::balance, TreeMap::new, Collectors.toList()));
        List<ExcludedTopics> excluded = new ArrayList<>();
        byReason.forEach((balance, topics) -> excluded.add(ExcludedTopics.newBuilder()
                .setBalance(balance.text())
                .setCount(topics.size())
                .addAllNames(visibleNames(topics, caller).limit(MAX_NAMES).toList())
                .build()));
        return excluded;
    }

    /** Returns the sorted names of those topics that the caller may describe. */
    static Stream<String> visibleNames(List<Topic> topics, Caller caller) {
        return topics.stream()
                .filter(topic -> topic.namespace().equals(caller.namespace()))
                .map(Topic::name)
                .sorted()
                .filter(name -> caller.may(Operation.DESCRIBE, Resource.topic(name)));
    }

    private static String text(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT);
    }

    @Override
    public void setBalancing(SetBalancingRequest request, StreamObserver<SetBalancingResponse> responses) {
        Unary.answer(responses, errors, () -> {
            admin.setBalancing(Callers.current(), request.getEnabled());
            return SetBalancingResponse.getDefaultInstance();
        });
    }

    @Override
    public void setTopicBalance(SetTopicBalanceRequest request, StreamObserver<SetTopicBalanceResponse> responses) {
        Unary.answer(responses, errors, () -> {
            if (request.getAll() != request.getTopic().isEmpty()) {
                throw Faults.invalid("", "Set either 'topic' or 'all'.");
            }
            Balance balance = request.getEnabled() ? Balance.ON : Balance.OFF;
            int changed = request.getAll()
                    ? admin.setBalanceOfAll(Callers.current(), balance)
                    : admin.setBalance(Callers.current(), request.getTopic(), balance);
            return SetTopicBalanceResponse.newBuilder().setChanged(changed).build();
        });
    }

    @Override
    public void colocateTopic(ColocateTopicRequest request, StreamObserver<ColocateTopicResponse> responses) {
        Unary.answer(responses, errors, () -> {
            admin.colocate(Callers.current(), request.getTopic(), request.getBeside());
            return ColocateTopicResponse.getDefaultInstance();
        });
    }

    @Override
    public void moveTopic(MoveTopicRequest request, StreamObserver<MoveTopicResponse> responses) {
        Unary.answer(responses, errors, () -> {
            AdminService.requireAtMost(
                    AdminService.MAX_ITEMS,
                    request.getPartitionsCount(),
                    "partitions",
                    Topic.resource(request.getTopic()));
            return admin.move(
                    Callers.current(),
                    request.getTopic(),
                    request.getPartitionsList(),
                    request.getShard(),
                    request.getReassignment());
        });
    }
}
