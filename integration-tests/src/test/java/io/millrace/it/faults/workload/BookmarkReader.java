package io.millrace.it.faults.workload;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Channel;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.millrace.client.Bookmark;
import io.millrace.client.Consumer;
import io.millrace.client.MillraceClient;
import io.millrace.client.MillraceException;
import io.millrace.client.Replay;
import io.millrace.it.faults.testbed.Waits;
import io.millrace.replay.Bookmarks;
import io.millrace.v1.FetchServiceGrpc;
import io.millrace.v1.ReadRequest;
import java.time.Duration;
import java.util.Collection;
import java.util.Map;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Supplier;

/** Replays a topic in short steps, alternately in Java and with Read. Each step resumes at the bookmark of the previous one. */
final class BookmarkReader {
    private final String topic;
    private final MillraceClient client;
    private final Supplier<Channel> brokers;
    private final Collection<Flight> flights;
    private String saved = Bookmark.of(Map.of(0, 0L)).toString();

    BookmarkReader(String topic, MillraceClient client, Supplier<Channel> brokers, Collection<Flight> flights) {
        this.topic = topic;
        this.client = client;
        this.brokers = brokers;
        this.flights = flights;
    }

    void run(BooleanSupplier running) {
        while (running.getAsBoolean()) {
            replay(running);
            Waits.pause(1_000);
            read();
            Waits.pause(1_000);
        }
    }

    void replay(BooleanSupplier running) {
        try (Consumer consumer = client.newConsumer()) {
            consumer.replay(Replay.of(topic).from(Bookmark.parse(saved)));
            while (running.getAsBoolean() && !consumer.progress().isCaughtUp()) {
                consumer.poll(Duration.ofMillis(500)).forEach(record -> flights.add(Flight.parse(record.value())));
                saved = consumer.bookmark().toString();
            }
        } catch (MillraceException e) {
            assertThat(e.code().isRetryable()).as("%s is temporary", e).isTrue();
        }
    }

    void read() {
        var bookmark = Bookmarks.parse(saved).toBuilder();
        ReadRequest.Builder request = ReadRequest.newBuilder().setResume(bookmark);
        request.getBaseBuilder().setTopic(topic).setStopAtEnd(true);
        try {
            FetchServiceGrpc.newBlockingStub(brokers.get())
                    .withDeadlineAfter(10, TimeUnit.SECONDS)
                    .read(request.build())
                    .forEachRemaining(response -> {
                        response.getRecordsList()
                                .forEach(record -> flights.add(
                                        Flight.parse(record.getValue().toByteArray())));
                        saved = Bookmarks.text(
                                bookmark.mergeFrom(response.getBookmark()).build());
                    });
        } catch (StatusRuntimeException e) {
            assertThat(e.getStatus().getCode())
                    .as("a false error: %s", e)
                    .isNotIn(Status.Code.OUT_OF_RANGE, Status.Code.NOT_FOUND, Status.Code.INVALID_ARGUMENT);
        }
    }
}
