package io.millrace.it.faults.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.grpc.StatusException;
import io.grpc.stub.BlockingClientCall;
import io.millrace.it.faults.testbed.Waits;
import io.millrace.v1.CommitRequest;
import io.millrace.v1.CommitResult;
import io.millrace.v1.FetchServiceGrpc;
import io.millrace.v1.PositionServiceGrpc;
import io.millrace.v1.ReadRequest;
import io.millrace.v1.SubscribeRequest;
import io.millrace.v1.SubscribeResponse;
import io.millrace.v1.SubscribedRecord;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Supplier;

/** Reads a topic for a group with generated stubs. After an error or a long silence, it subscribes again at any broker. */
record PlainSubscriber(
        String topic, String group, boolean isShared, Supplier<Channel> brokers, Consumer<SubscribedRecord> handler) {
    private static final int SILENT_SECONDS = 10;

    void run(BooleanSupplier running) throws InterruptedException {
        while (running.getAsBoolean()) {
            Channel broker = brokers.get();
            SubscribeRequest request = SubscribeRequest.newBuilder()
                    .setTopic(topic)
                    .setGroup(group)
                    .build();
            var stub = FetchServiceGrpc.newBlockingV2Stub(broker);
            BlockingClientCall<?, SubscribeResponse> stream = isShared
                    ? stub.read(ReadRequest.newBuilder()
                            .setBase(request)
                            .setShared(true)
                            .build())
                    : stub.subscribe(request);
            try {
                read(broker, stream, running);
            } catch (StatusException e) {
                Waits.pause(200);
            } finally {
                stream.cancel("the reader subscribes again, or ends", null);
            }
        }
    }

    private void read(Channel broker, BlockingClientCall<?, SubscribeResponse> stream, BooleanSupplier running)
            throws InterruptedException, StatusException {
        int silentSeconds = 0;
        while (running.getAsBoolean() && silentSeconds < SILENT_SECONDS) {
            try {
                SubscribeResponse response = stream.read(1, TimeUnit.SECONDS);
                assertThat(response)
                        .as("the next response of an endless stream")
                        .isNotNull();
                response.getRecordsList().forEach(handler);
                silentSeconds = response.getPositionsCount() == 0 || commit(broker, response) ? 0 : SILENT_SECONDS;
            } catch (TimeoutException e) {
                silentSeconds++;
            }
        }
    }

    private boolean commit(Channel broker, SubscribeResponse response) throws StatusException {
        return PositionServiceGrpc.newBlockingV2Stub(broker)
                .withDeadlineAfter(5, TimeUnit.SECONDS)
                .commit(CommitRequest.newBuilder()
                        .setGroup(group)
                        .addAllParts(response.getPositionsList())
                        .build())
                .getResultsList()
                .stream()
                .noneMatch(CommitResult::hasError);
    }
}
