package io.millrace.broker.rpc.fetch;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteString;
import io.millrace.broker.buffer.ConnectionBuffers;
import io.millrace.broker.metadata.image.Placement;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.rpc.call.Deadlines;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultCodec;
import io.millrace.error.FaultException;
import io.millrace.record.BatchBuilder;
import io.millrace.record.BatchHeader;
import io.millrace.record.Compression;
import io.millrace.record.RecordHeader;
import io.millrace.schemas.decode.RecordDecoder;
import io.millrace.v1.CommitPart;
import io.millrace.v1.FetchPart;
import io.millrace.v1.FetchRequest;
import io.millrace.v1.FetchResponse;
import io.millrace.v1.FetchResult;
import io.millrace.v1.SearchRequest;
import io.millrace.v1.SubscribeResponse;
import io.millrace.v1.SubscribedRecord;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.IntStream;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** From answers of a fetch to the messages of a subscription, without a broker. */
final class FetchSubscriptionTest {
    private static final Topic TOPIC = new Topic(
            new UUID(1, 2),
            Namespace.DEFAULT,
            "t",
            Topic.State.LIVE,
            Placement.RANGES,
            1,
            List.of(),
            Map.of(),
            Map.of(),
            List.of(),
            Map.of());

    private final AtomicLong nanos = new AtomicLong();

    private FetchSubscription subscription(RecordMessages messages, SubscribedPartition... partitions) {
        return new FetchSubscription(
                TOPIC,
                "",
                List.of(partitions),
                AddedPartitions.none(),
                messages,
                new Deadlines(Duration.ofSeconds(30), nanos::get));
    }

    private static RecordMessages all() {
        return new RecordMessages("t", List.of(), true, Long.MAX_VALUE);
    }

    private static SubscribedPartition endless(int number, long next) {
        return new SubscribedPartition(number, 0, next, Long.MAX_VALUE);
    }

    /** Records with their offset as value, and a header that says whether that is even. */
    private static ByteBuffer batch(long baseOffset, int records) {
        BatchBuilder builder = new BatchBuilder(1024);
        for (long offset = baseOffset; offset < baseOffset + records; offset++) {
            builder.append(
                    1,
                    bytes("key"),
                    bytes(Long.toString(offset)),
                    List.of(new RecordHeader("even", bytes(Boolean.toString(offset % 2 == 0)))));
        }
        ByteBuffer batch = builder.build(Compression.NONE);
        BatchHeader.writeOffsetAndEpoch(batch, batch.position(), baseOffset, 3);
        return batch;
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static FetchResult found(int part, ByteBuffer... batches) {
        ByteString all = ByteString.EMPTY;
        for (ByteBuffer batch : batches) {
            all = all.concat(ByteString.copyFrom(batch));
        }
        return FetchResult.newBuilder().setPart(part).setBatches(all).build();
    }

    private static FetchResult failed(int part, ErrorCode code, Fault.@Nullable Detail detail) {
        Fault fault = detail == null ? Fault.of(code, "r", "why") : Fault.of(code, "r", "why", detail);
        return FetchResult.newBuilder()
                .setPart(part)
                .setError(new FaultCodec(1).encode(fault))
                .build();
    }

    private static FetchResponse answer(FetchResult... results) {
        return FetchResponse.newBuilder().addAllResults(List.of(results)).build();
    }

    /** All messages that there are now. */
    private static List<SubscribeResponse> sent(FetchSubscription subscription) {
        List<SubscribeResponse> sent = new ArrayList<>();
        for (SubscribeResponse message = subscription.messages().next(bytes -> true);
                message != null;
                message = subscription.messages().next(bytes -> true)) {
            sent.add(message);
        }
        return sent;
    }

    private static SubscribeResponse next(FetchSubscription subscription) {
        return Objects.requireNonNull(subscription.messages().next(bytes -> true));
    }

    private static List<Long> offsets(List<SubscribeResponse> messages) {
        return messages.stream()
                .flatMap(message -> message.getRecordsList().stream())
                .map(SubscribedRecord::getOffset)
                .toList();
    }

    @Test
    void goesOnWhereItWasWhileLeadersChange() {
        FetchSubscription subscription = subscription(all(), endless(0, 5));
        assertThat(subscription.next(1_000, 10).getParts(0).getOffset()).isEqualTo(5);
        // A batch may begin below what was asked for.
        assertThat(subscription.take(answer(found(0, batch(3, 4))))).isTrue();
        assertThat(offsets(sent(subscription))).containsExactly(5L, 6L);

        for (ErrorCode passing : List.of(ErrorCode.NOT_LEADER, ErrorCode.SHARD_UNAVAILABLE, ErrorCode.STOPPING)) {
            assertThat(subscription.next(1_000, 10).getParts(0).getOffset()).isEqualTo(7);
            assertThat(subscription.take(answer(failed(0, passing, null)))).isFalse();
            nanos.addAndGet(Duration.ofSeconds(9).toNanos());
        }
        subscription.next(1_000, 10);
        assertThat(subscription.take(answer(found(0, batch(7, 1))))).isTrue();
        assertThat(offsets(sent(subscription))).containsExactly(7L);
    }

    /** After a hand-over the old leader answers for a moment still, and ends where it was. */
    @Test
    void waitsWhereALeaderEndsBeforeWhatWasRead() {
        FetchSubscription subscription = subscription(all(), endless(0, 0));
        FetchResult behind = failed(0, ErrorCode.OFFSET_OUT_OF_RANGE, new Fault.OffsetRange(0, 2, 0, 0));
        subscription.next(1_000, 10);
        assertThat(subscription.take(answer(found(0, batch(0, 3))))).isTrue();
        assertThat(offsets(sent(subscription))).containsExactly(0L, 1L, 2L);
        subscription.next(1_000, 10);
        assertThat(subscription.take(answer(behind))).isFalse();
        assertThat(subscription.next(1_000, 10).getParts(0).getOffset()).isEqualTo(3);
        nanos.addAndGet(Duration.ofSeconds(31).toNanos());
        subscription.take(answer(behind));
        assertEndsWith(subscription, ErrorCode.OFFSET_OUT_OF_RANGE);

        FetchSubscription beyond = subscription(all(), endless(0, 3));
        beyond.next(1_000, 10);
        beyond.take(answer(behind));
        assertEndsWith(beyond, ErrorCode.OFFSET_OUT_OF_RANGE);
    }

    @Test
    void givesUpWhatStaysUnreadable() {
        FetchSubscription subscription = subscription(all(), endless(0, 0));
        subscription.next(1_000, 10);
        assertThat(subscription.take(answer(failed(0, ErrorCode.SHARD_UNAVAILABLE, null))))
                .isFalse();
        nanos.addAndGet(Duration.ofSeconds(31).toNanos());
        subscription.next(1_000, 10);
        subscription.take(answer(failed(0, ErrorCode.SHARD_UNAVAILABLE, null)));
        assertEndsWith(subscription, ErrorCode.SHARD_UNAVAILABLE);
    }

    @Test
    void endsWithAnErrorForTheClientWhenAllElseIsSent() {
        for (FetchResult error : List.of(
                failed(0, ErrorCode.NOT_LEADER, new Fault.Leader("elsewhere", 1)), failed(0, ErrorCode.FENCED, null))) {
            FetchSubscription subscription = subscription(all(), endless(0, 0), endless(1, 0));
            FetchRequest request = subscription.next(1_000, 10);
            int other = 1 - error.getPart();
            assertThat(subscription.take(answer(error, found(other, batch(0, 2)))))
                    .isTrue();
            List<SubscribeResponse> sent = sent(subscription);
            assertThat(offsets(sent)).containsExactly(0L, 1L);
            assertThat(sent.get(0).getRecords(0).getPartition())
                    .isEqualTo(request.getParts(other).getPartition());
            assertEndsWith(subscription, ErrorCode.of(error.getError().getCodeValue()));
        }
    }

    private static void assertEndsWith(FetchSubscription subscription, ErrorCode code) {
        assertThatExceptionOfType(FaultException.class)
                .isThrownBy(() -> subscription.next(1_000, 10))
                .satisfies(e -> assertThat(e.fault().code()).isEqualTo(code));
    }

    @Test
    void endsBehindAsManyRecordsAsAreWanted() {
        FetchSubscription subscription = subscription(new RecordMessages("t", List.of(), true, 3), endless(4, 0));
        subscription.next(1_000, 10);
        subscription.take(answer(found(0, batch(0, 2), batch(2, 5))));
        List<SubscribeResponse> sent = sent(subscription);
        assertThat(offsets(sent)).containsExactly(0L, 1L, 2L);
        assertThat(sent.get(sent.size() - 1).getPositions(0).getPosition()).isEqualTo(3);
        assertThat(subscription.isDone()).isTrue();
    }

    @Test
    void sendsWhatPassesTheFilterAndCountsTheRest() {
        RecordMessages even = new RecordMessages(
                "t",
                List.of(new SubscriptionFilter(
                        "even", Set.of(ByteString.copyFromUtf8("perhaps"), ByteString.copyFromUtf8("true")))),
                false,
                Long.MAX_VALUE);
        FetchSubscription subscription = subscription(even, endless(4, 0));
        subscription.next(1_000, 10);
        subscription.take(answer(found(0, batch(0, 4), batch(4, 1))));
        List<SubscribeResponse> sent = sent(subscription);
        assertThat(offsets(sent)).containsExactly(0L, 2L, 4L);
        assertThat(sent.get(0).getRecordsList()).allSatisfy(record -> {
            assertThat(record.hasValue()).isFalse();
            assertThat(record.getKey().toStringUtf8()).isEqualTo("key");
            assertThat(record.getHeaders(0).getValue().toStringUtf8()).isEqualTo("true");
        });

        subscription.next(1_000, 10);
        subscription.take(answer(found(0, batch(5, 1))));
        assertThat(sent(subscription))
                .containsExactly(SubscribeResponse.newBuilder()
                        .addPositions(CommitPart.newBuilder()
                                .setTopic("t")
                                .setPartition(4)
                                .setPosition(6)
                                .setLeaderEpoch(3))
                        .build());
        assertThat(new SubscriptionFilter("odd", Set.of()).passes(List.of(new RecordHeader("even", null))))
                .isFalse();
        assertThat(new SubscriptionFilter("even", Set.of()).passes(List.of(new RecordHeader("even", null))))
                .isTrue();
    }

    @Test
    void sendsWhatLiesBeforeABatchThatCannotBeUnpacked() {
        FetchSubscription subscription = subscription(all(), endless(0, 0));
        subscription.next(1_000, 10);
        ByteBuffer damaged = batch(2, 1);
        damaged.put(damaged.limit() - 1, (byte) 99);
        subscription.take(answer(found(0, batch(0, 2), damaged)));
        SubscribeResponse first = next(subscription);
        assertThat(offsets(List.of(first))).containsExactly(0L, 1L);
        assertThat(first.getPositions(0).getPosition()).isEqualTo(2);
        assertThatExceptionOfType(FaultException.class)
                .isThrownBy(() -> subscription.messages().next(bytes -> true))
                .satisfies(e -> assertThat(e.fault().resource()).isEqualTo("topic/t/0"));
    }

    @Test
    void endsWhereItIsToEndAndAsksForEachPartitionFirstInTurn() {
        SubscribedPartition[] partitions = IntStream.range(0, 3)
                .mapToObj(number -> new SubscribedPartition(number, 0, 0, number))
                .toArray(SubscribedPartition[]::new);
        FetchSubscription subscription = subscription(all(), partitions);
        List<Integer> first = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            List<FetchPart> parts = subscription.next(1_000, 10).getPartsList();
            assertThat(parts).extracting(FetchPart::getPartition).containsExactlyInAnyOrder(1, 2);
            first.add(parts.get(0).getPartition());
            subscription.take(answer());
        }
        assertThat(first).contains(1, 2);
        subscription.next(1_000, 10);
        subscription.take(answer(found(0, batch(0, 5)), found(1, batch(0, 5))));
        assertThat(offsets(sent(subscription))).containsExactlyInAnyOrder(0L, 0L, 1L);
        assertThat(subscription.isDone()).isTrue();
    }

    @Test
    void splitsWhatIsLargeAndForgetsWhatIsDropped() {
        FetchSubscription subscription = subscription(all(), endless(0, 0));
        subscription.next(1_000, 10);
        subscription.take(answer(found(0, batch(0, 10_000))));
        SubscribeResponse message = next(subscription);
        int sent = message.getRecordsCount();
        assertThat(sent).isBetween(1_000, 9_000);
        assertThat(message.getPositions(0).getPosition()).isEqualTo(sent);
        subscription.messages().clear();
        assertThat(subscription.messages().next(bytes -> true)).isNull();
        assertThat(subscription.next(1_000, 10).getParts(0).getOffset()).isEqualTo(sent);
    }

    private RecordSearch search() {
        return new RecordSearch(
                SearchRequest.getDefaultInstance(),
                new SearchPlan(TOPIC, List.of(new SubscribedPartition(0, 0, 0, 100)), null, false),
                new RecordDecoder(
                        () -> {
                            throw new AssertionError("No record has a schema");
                        },
                        CompletableFuture::new,
                        Runnable::run,
                        () -> false),
                new ConnectionBuffers(0, 0, Duration.ZERO, nanos::get).account().hold(null),
                new Deadlines(Duration.ofSeconds(30), nanos::get));
    }

    @Test
    void aSearchContinuesAtTheLogStartAfterRetentionHasOvertakenIt() {
        RecordSearch search = search();
        search.next(1_000, 10);
        search.take(answer(failed(0, ErrorCode.OFFSET_OUT_OF_RANGE, new Fault.OffsetRange(40, 100, 0, 40))));
        assertThat(search.next(1_000, 10).getParts(0).getOffset()).isEqualTo(40);
    }

    @Test
    void aSearchDoesNotSkipDamagedRecords() {
        RecordSearch search = search();
        search.next(1_000, 10);
        search.take(answer(failed(0, ErrorCode.CORRUPT, new Fault.CorruptRange(0, 10))));
        assertThatThrownBy(() -> search.next(1_000, 10)).isInstanceOf(FaultException.class);
    }
}
