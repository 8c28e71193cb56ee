package io.millrace.broker.rpc.admin;

import io.grpc.Context;
import io.grpc.stub.ServerCallStreamObserver;
import io.millrace.broker.clean.Erasures;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.routing.Partitions;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.Gate;
import io.millrace.protocol.Faults;
import io.millrace.replication.clean.Erasure.Target;
import io.millrace.v1.EraseRecordsRequest;
import io.millrace.v1.EraseRecordsResponse;
import io.millrace.v1.ErasureProgress;
import io.millrace.v1.ErasureReceipt;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/** Executes calls that erase records. Each occupies a thread of the pool for blocking calls until it ends. */
public record EraseCalls(Erasures erasures, Partitions partitions, Errors errors, Gate gate) {
    void run(EraseRecordsRequest request, ServerCallStreamObserver<EraseRecordsResponse> responses) {
        responses.setOnCancelHandler(() -> {}); // the listener checks for cancellation
        ErasureReceipt receipt;
        try {
            receipt = erase(request, new Telling(responses));
        } catch (RuntimeException e) {
            if (!responses.isCancelled()) {
                responses.onError(errors.exception(e));
            }
            return;
        }
        if (!responses.isCancelled()) {
            responses.onNext(
                    EraseRecordsResponse.newBuilder().setReceipt(receipt).build());
            responses.onCompleted();
        }
    }

    private ErasureReceipt erase(EraseRecordsRequest request, Telling telling) {
        Topic topic = partitions.topic(Callers.current(), request.getTopic());
        return switch (request.getTargetCase()) {
            case KEY -> eraseKey(topic, Target.key(request.getKey().toByteArray()), telling);
            case TEXT_KEY ->
                eraseKey(topic, Target.text(request.getTextKeyBytes().toByteArray()), telling);
            case RECORD -> {
                int number = request.getRecord().getPartition();
                Partitions.shardOf(topic, number); // throws if there is no such partition
                yield erasures.run(
                        Callers.current(),
                        topic,
                        List.of(number),
                        Target.offset(request.getRecord().getOffset()),
                        telling);
            }
            case TARGET_NOT_SET ->
                throw Faults.invalid(topic.resource(), "The request must specify a key or a record to erase.");
        };
    }

    private ErasureReceipt eraseKey(Topic topic, Target target, Telling telling) {
        return erasures.run(Callers.current(), topic, partitions.numbers(topic, List.of()), target, telling);
    }

    /** Sends the progress to the client. */
    private final class Telling implements Erasures.Listener {
        private final ServerCallStreamObserver<EraseRecordsResponse> responses;
        private final CountDownLatch cancelled = new CountDownLatch(1);

        Telling(ServerCallStreamObserver<EraseRecordsResponse> responses) {
            this.responses = responses;
            // The cancel handler of the observer would run only after the call has returned.
            Context.current().addListener(context -> cancelled.countDown(), Runnable::run);
        }

        @Override
        public void progress(ErasureProgress progress) {
            if (!responses.isCancelled()) {
                responses.onNext(
                        EraseRecordsResponse.newBuilder().setProgress(progress).build());
            }
        }

        @Override
        public boolean isCancelled() {
            return cancelled.getCount() == 0 || gate.isStopping();
        }

        @Override
        public void awaitCancellation(Duration timeout) throws InterruptedException {
            var _ = cancelled.await(timeout.toNanos(), TimeUnit.NANOSECONDS);
        }
    }
}
