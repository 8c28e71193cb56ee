package io.millrace.it.faults.workload;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Channel;
import io.grpc.StatusRuntimeException;
import io.millrace.it.faults.testbed.Activity;
import io.millrace.it.faults.testbed.Round;
import io.millrace.it.faults.testbed.Waits;
import io.millrace.v1.ErrorCode;
import io.millrace.v1.ProduceServiceGrpc;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.PublishResult;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/**
 * A gRPC producer that repeats each request after the acknowledgement of the next one, like a delayed retry. So every
 * change of leader or shard falls between a write and its retry.
 */
public final class RepeatedRequests extends Activity {
    private static final int PARTITIONS = 3;

    private final FlightTopic topic;

    public RepeatedRequests(Round round, long seed) {
        super("repeated-requests", round, seed);
        topic = new FlightTopic(round, createTopic("repeated", PARTITIONS, Map.of()));
    }

    @Override
    public void start() {
        PlainBrokers brokers = own(new PlainBrokers(testbed, random.nextLong()));
        startWriter(running -> {
            List<Long> previous = List.of();
            for (long sequence = 0; running.getAsBoolean(); sequence++) {
                List<Long> offsets = publish(brokers, request(sequence));
                for (int partition = 0; partition < PARTITIONS; partition++) {
                    topic.acknowledged(flight(sequence, partition), partition, offsets.get(partition));
                }
                countProgress();
                if (sequence > 0) {
                    assertThat(publish(brokers, request(sequence - 1)))
                            .as("offsets of the repeated request %d", sequence - 1)
                            .isEqualTo(previous);
                }
                previous = offsets;
                Waits.pause(700);
            }
        });
    }

    private static Flight flight(long sequence, int partition) {
        return new Flight(sequence * PARTITIONS + partition);
    }

    private PublishRequest request(long sequence) {
        PublishRequest.Builder request = PublishRequest.newBuilder()
                .setTopic(topic.name())
                .setProducer(topic.name())
                .setSequence(sequence);
        for (int partition = 0; partition < PARTITIONS; partition++) {
            request.addRecordsBuilder()
                    .setPartition(partition)
                    .setValue(ByteString.copyFrom(flight(sequence, partition).value()));
        }
        return request.build();
    }

    private List<Long> publish(PlainBrokers brokers, PublishRequest request) {
        List<PublishResult> results = Waits.eventually("a stored request")
                .atMost(Waits.RECOVERY.multipliedBy(2))
                .ignoreExceptionsInstanceOf(StatusRuntimeException.class)
                .until(() -> send(brokers.get(), request), RepeatedRequests::isStored);
        return results.stream().map(PublishResult::getOffset).toList();
    }

    private static boolean isStored(List<PublishResult> results) {
        if (results.stream().anyMatch(one -> one.getError().getCode() == ErrorCode.OUT_OF_ORDER_SEQUENCE)) {
            throw new IllegalStateException("The broker has forgotten one of the last two requests: " + results);
        }
        return results.stream().noneMatch(PublishResult::hasError);
    }

    private static List<PublishResult> send(Channel broker, PublishRequest request) {
        return ProduceServiceGrpc.newBlockingStub(broker)
                .withDeadlineAfter(5, TimeUnit.SECONDS)
                .publish(request)
                .getResultsList();
    }

    @Override
    public String verify() throws IOException {
        return topic.verify().size() + " records, each stored once";
    }
}
