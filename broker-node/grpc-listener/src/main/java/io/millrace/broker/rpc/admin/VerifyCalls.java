package io.millrace.broker.rpc.admin;

import io.grpc.stub.ServerCallStreamObserver;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.Gate;
import io.millrace.broker.verify.Verification;
import io.millrace.internal.v1.DamagedRun;
import io.millrace.protocol.Faults;
import io.millrace.storage.log.SegmentName;
import io.millrace.v1.DamagedExtent;
import io.millrace.v1.ShardVerdict;
import io.millrace.v1.VerifyProgress;
import io.millrace.v1.VerifyReplicasRequest;
import io.millrace.v1.VerifyReplicasResponse;
import java.util.UUID;

/** Executes calls that compare replicas. Each occupies a thread of the pool for blocking calls until it ends. */
public record VerifyCalls(Verification verification, Partitions partitions, Errors errors, Gate gate) {
    void run(VerifyReplicasRequest request, ServerCallStreamObserver<VerifyReplicasResponse> responses) {
        responses.setOnCancelHandler(() -> {}); // the listener checks for cancellation
        try {
            if (request.getBytesPerSecond() < 0) {
                throw Faults.invalid("", "bytes_per_second must not be negative.");
            }
            Topic topic = request.getTopic().isEmpty() ? null : partitions.topic(Callers.current(), request.getTopic());
            verification.run(
                    Callers.current(), topic, request.getDeep(), request.getBytesPerSecond(), new Telling(responses));
            if (gate.isStopping()) {
                throw gate.stoppingFault().asException();
            }
        } catch (RuntimeException e) {
            if (!responses.isCancelled()) {
                responses.onError(errors.exception(e));
            }
            return;
        }
        if (!responses.isCancelled()) {
            responses.onCompleted();
        }
    }

    /** Sends the progress and the results to the client. */
    private final class Telling implements Verification.Listener {
        private final Namespace namespace = Callers.current().namespace();
        private final ServerCallStreamObserver<VerifyReplicasResponse> responses;

        Telling(ServerCallStreamObserver<VerifyReplicasResponse> responses) {
            this.responses = responses;
        }

        private void send(VerifyReplicasResponse.Builder event) {
            if (!responses.isCancelled()) {
                responses.onNext(event.build());
            }
        }

        @Override
        public void progress(int shardsDone, int shards, long bytesRead, double shardDone) {
            send(VerifyReplicasResponse.newBuilder()
                    .setProgress(VerifyProgress.newBuilder()
                            .setShardsDone(shardsDone)
                            .setShards(shards)
                            .setBytesRead(bytesRead)
                            .setShardDone(shardDone)));
        }

        @Override
        public void damage(int shard, int broker, DamagedRun run, boolean isRepaired) {
            send(VerifyReplicasResponse.newBuilder()
                    .setDamaged(DamagedExtent.newBuilder()
                            .setShard(shard)
                            .setBroker(broker)
                            .setTopic(topic(IdBytes.id(run.getTopicId())))
                            .setPartition(run.getNumber())
                            .setFirstOffset(run.getBaseOffset())
                            .setLastOffset(run.getLastOffset())
                            .setDamagedFrom(run.getFrom())
                            .setDamagedTo(run.getTo())
                            .setFile(run.getPack().isEmpty() ? SegmentName.of(run.getFile()) : run.getPack())
                            .setPosition(run.getPosition())
                            .setReason(run.getReason())
                            .setRepaired(isRepaired)));
        }

        @Override
        public void verdict(ShardVerdict verdict) {
            send(VerifyReplicasResponse.newBuilder().setShard(verdict));
        }

        @Override
        public String topic(UUID id) {
            Topic known = partitions.image().topic(id);
            return known == null
                    ? id.toString()
                    : known.namespace().equals(namespace)
                            ? known.name()
                            : known.qualifiedName().toString();
        }

        @Override
        public boolean isCancelled() {
            return responses.isCancelled() || gate.isStopping();
        }
    }
}
