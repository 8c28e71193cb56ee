package io.millrace.broker.tiered;

import static io.millrace.broker.tiered.StoredBackups.await;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.millrace.broker.access.Caller;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.broker.metadata.routing.Partitions.Place;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.objects.fixture.FaultyStore;
import io.millrace.storage.index.ExtentRow;
import io.millrace.testing.FullStage;
import io.millrace.v1.ListOffsetsRequest;
import io.millrace.v1.OffsetAnswer;
import io.millrace.v1.OffsetQuery;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.PublishResult;
import io.millrace.v1.StartPoint;
import java.io.DataInputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.Socket;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.apache.kafka.common.message.ListOffsetsRequestData;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsPartition;
import org.apache.kafka.common.message.ListOffsetsRequestData.ListOffsetsTopic;
import org.apache.kafka.common.message.ListOffsetsResponseData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.requests.AbstractResponse;
import org.apache.kafka.common.requests.RequestHeader;
import org.apache.kafka.common.requests.RequestUtils;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Searches by time load their blocks together, and delay no search in local records. */
@FullStage
final class OffloadedSearchTest {
    private static final List<String> OFFLOADED = List.of("a", "b", "c", "d");

    private final StoredBackups store;
    private final TestBroker broker;

    OffloadedSearchTest(@TempDir Path directory) {
        store = new StoredBackups(directory.resolve("store"));
        broker = store.start(directory.resolve("data"), "storage.shards=1", "kafka.port=0", "defaults.offload=on");
    }

    @BeforeEach
    void offload() {
        OFFLOADED.forEach(this::fill);
        fill("local");
        StoredBackups.backUp(broker);
        OFFLOADED.forEach(this::evict);
    }

    private void evict(String topic) {
        Place place = broker.broker.core().partitions().place(Caller.BROKER, null, topic, 0);
        List<ExtentRow> blocks = place.shard().blockIndex().all(place.status().handle());
        assertThat(place.shard().blockCommands().evict(blocks)).isPositive();
    }

    private void fill(String topic) {
        broker.createTopic(topic, 1);
        StoredBackups.publish(broker, topic, "key", topic);
    }

    @AfterEach
    void stop() {
        store.faults.heal();
        broker.close();
    }

    @Test
    void kafkaSearchesOverlap() {
        assertOverlap(topics -> {
            ListOffsetsRequestData request = new ListOffsetsRequestData().setReplicaId(-1);
            topics.forEach(topic -> request.topics()
                    .add(new ListOffsetsTopic()
                            .setName(topic)
                            .setPartitions(List.of(new ListOffsetsPartition().setTimestamp(1)))));
            return send(request).topics().stream()
                    .map(topic -> topic.partitions().get(0).offset())
                    .toList();
        });
    }

    /** The retries of a client would hide searches that time out one after the other. */
    private ListOffsetsResponseData send(ListOffsetsRequestData request) {
        RequestHeader header = new RequestHeader(ApiKeys.LIST_OFFSETS, (short) 6, "test", 1);
        ByteBuffer bytes = RequestUtils.serialize(header.data(), header.headerVersion(), request, header.apiVersion());
        try (Socket socket = new Socket(InetAddress.getLoopbackAddress(), broker.port("kafka"))) {
            socket.setSoTimeout(60_000);
            socket.getOutputStream()
                    .write(ByteBuffer.allocate(Integer.BYTES + bytes.remaining())
                            .putInt(bytes.remaining())
                            .put(bytes)
                            .array());
            DataInputStream input = new DataInputStream(socket.getInputStream());
            ByteBuffer response = ByteBuffer.wrap(input.readNBytes(input.readInt()));
            return (ListOffsetsResponseData)
                    AbstractResponse.parseResponse(response, header).data();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    @Test
    void nativeSearchesOverlap() {
        assertOverlap(topics -> {
            ListOffsetsRequest.Builder request = ListOffsetsRequest.newBuilder();
            topics.forEach(topic -> request.addQueries(OffsetQuery.newBuilder()
                    .setTopic(topic)
                    .setPoint(StartPoint.newBuilder().setTimestampMillis(1))));
            return broker.fetch().listOffsets(request.build()).getAnswersList().stream()
                    .map(OffsetAnswer::getOffset)
                    .toList();
        });
    }

    @Test
    void aTrimInsideABlockDoesNotCountItsRetainedRecordsAsDeleted() {
        broker.createTopic("days", 1);
        PublishRequest.Builder records = PublishRequest.newBuilder().setTopic("days");
        LongStream.of(10, 20, 30).forEach(time -> records.addRecordsBuilder().setTimestampMillis(time));
        assertThat(broker.produce().publish(records.build()).getResultsList()).noneMatch(PublishResult::hasError);
        StoredBackups.backUp(broker);
        evict("days");

        try (MillraceClient client = Millrace.connect("127.0.0.1:" + broker.port("grpc"))) {
            client.admin().trimTopic("days", Map.of(0, 2L));
        }

        ListOffsetsRequest.Builder request = ListOffsetsRequest.newBuilder();
        LongStream.of(20, 21)
                .forEach(time -> request.addQueriesBuilder()
                        .setTopic("days")
                        .getPointBuilder()
                        .setTimestampMillis(time));
        assertThat(broker.fetch().listOffsets(request.build()).getAnswersList())
                .extracting(OffsetAnswer::getOffset, OffsetAnswer::getHasDeleted)
                .containsExactly(tuple(2L, true), tuple(2L, false));
    }

    private void assertOverlap(Function<List<String>, List<Long>> search) {
        FaultyStore.Rule held = store.faults.hold(FaultyStore.Operation.GET, "/packs/");
        CompletableFuture<List<Long>> offsets =
                CompletableFuture.supplyAsync(() -> search.apply(OFFLOADED), task -> new Thread(task).start());

        await().until(() -> held.hits() >= OFFLOADED.size());
        assertThat(search.apply(List.of("local"))).containsExactly(0L);
        assertThat(offsets).isNotDone();

        held.end();
        await().until(offsets::isDone);
        assertThat(offsets.join()).hasSameSizeAs(OFFLOADED).containsOnly(0L);
    }
}
