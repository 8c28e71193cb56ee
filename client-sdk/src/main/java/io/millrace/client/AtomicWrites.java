package io.millrace.client;

import static io.millrace.v1.ProduceServiceGrpc.getPublishMethod;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.millrace.client.cluster.ClusterView;
import io.millrace.client.cluster.NumberedCalls;
import io.millrace.client.transport.Unary;
import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import io.millrace.protocol.Faults;
import io.millrace.v1.PublishRecord;
import io.millrace.v1.PublishRequest;
import io.millrace.v1.PublishResponse;
import io.millrace.v1.PublishResult;
import io.millrace.v1.RecordHeader;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Function;
import java.util.random.RandomGenerator;
import org.jspecify.annotations.Nullable;

/**
 * Sends the requests of {@link AtomicWrite}s, numbered by this client, and retries until their results are known.
 * Thread safe; blocks.
 */
final class AtomicWrites {
    private final NumberedCalls calls;
    private final Interceptors interceptors;
    private final InstantSource clock;
    private final ProducerNames names;
    private final long timeoutNanos;

    AtomicWrites(
            ClusterView cluster,
            Interceptors interceptors,
            InstantSource clock,
            RandomGenerator random,
            long timeoutNanos) {
        this.calls = new NumberedCalls(cluster);
        this.interceptors = interceptors;
        this.clock = clock;
        this.names = new ProducerNames(random);
        this.timeoutNanos = timeoutNanos;
    }

    /**
     * Stores records if the conditions hold.
     *
     * @param request has the topic and the conditions
     * @param at one of the partitions of the write
     */
    List<RecordMetadata> send(PublishRequest.Builder request, List<ProducerRecord> records, TopicPartition at) {
        List<ProducerRecord> sent =
                records.stream().map(interceptors::onSend).map(this::timed).toList();
        sent.forEach(record -> request.addRecords(message(record)));
        List<SendCallback> told = sent.stream()
                .map(record -> interceptors.around(record, (metadata, error) -> {}))
                .toList();
        try {
            List<RecordMetadata> stored = stored(request, sent, at);
            for (int i = 0; i < told.size(); i++) {
                told.get(i).onCompletion(stored.get(i), null);
            }
            return stored;
        } catch (FaultException e) {
            MillraceException failure = Failures.of(e);
            told.forEach(callback -> callback.onCompletion(null, failure));
            throw failure;
        }
    }

    private ProducerRecord timed(ProducerRecord record) {
        return record.timestampMillis() == null ? record.atTime(clock.millis()) : record;
    }

    private List<RecordMetadata> stored(
            PublishRequest.Builder request, List<ProducerRecord> records, TopicPartition at) {
        ProducerNames.Numbered numbered = names.take();
        PublishRequest whole = request.setProducer(numbered.producer())
                .setSequence(numbered.number())
                .build();
        PublishResponse response;
        try {
            response = calls.call(Unary.of(getPublishMethod()), whole, at.topic(), at.partition(), timeoutNanos);
        } catch (FaultException e) {
            if (e.fault().effect() != Effect.UNKNOWN) {
                names.giveBack(numbered);
            }
            throw e;
        }
        names.giveBack(numbered);
        if (response.getResultsCount() != records.size()) {
            throw Faults.unknown(
                    ErrorCode.INTERNAL,
                    "topic/" + at,
                    "the broker returned " + response.getResultsCount() + " results for " + records.size()
                            + " records");
        }
        List<RecordMetadata> stored = new ArrayList<>();
        for (int i = 0; i < records.size(); i++) {
            PublishResult result = response.getResults(i);
            Long timestamp = records.get(i).timestampMillis();
            stored.add(new RecordMetadata(
                    at.topic(),
                    result.getPartition(),
                    result.getOffset(),
                    timestamp == null ? -1 : timestamp,
                    result.getDuplicate()));
        }
        return stored;
    }

    private static PublishRecord message(ProducerRecord record) {
        return message(record, UnsafeByteOperations::unsafeWrap);
    }

    /** @param bytes copies or wraps an array */
    static PublishRecord message(ProducerRecord record, Function<byte[], ByteString> bytes) {
        PublishRecord.Builder message = PublishRecord.newBuilder();
        byte @Nullable [] key = record.key();
        byte @Nullable [] value = record.value();
        Integer partition = record.partition();
        Long timestamp = record.timestampMillis();
        if (key != null) {
            message.setKey(bytes.apply(key));
        }
        if (value != null) {
            message.setValue(bytes.apply(value));
        }
        if (partition != null) {
            message.setPartition(partition);
        }
        if (timestamp != null) {
            message.setTimestampMillis(timestamp);
        }
        for (Header header : record.headers()) {
            RecordHeader.Builder one = RecordHeader.newBuilder().setKey(header.key());
            byte @Nullable [] headerValue = header.value();
            if (headerValue != null) {
                one.setValue(bytes.apply(headerValue));
            }
            message.addHeaders(one);
        }
        return message.build();
    }
}
