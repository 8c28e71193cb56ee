package io.millrace.kafka.wire;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatExceptionOfType;

import com.sun.management.ThreadMXBean;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.ServedApis;
import io.millrace.testing.Seeds;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.stream.IntStream;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.message.MetadataRequestData;
import org.apache.kafka.common.message.MetadataRequestData.MetadataRequestTopic;
import org.apache.kafka.common.message.OffsetFetchRequestData;
import org.apache.kafka.common.message.OffsetFetchRequestData.OffsetFetchRequestTopic;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.protocol.ApiKeys;
import org.apache.kafka.common.protocol.ApiMessage;
import org.apache.kafka.common.protocol.types.BoundField;
import org.apache.kafka.common.protocol.types.Schema;
import org.apache.kafka.common.protocol.types.Struct;
import org.apache.kafka.common.protocol.types.TaggedFields;
import org.apache.kafka.common.protocol.types.Type;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.apache.kafka.common.requests.RequestUtils;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class RequestParserTest {
    private static final List<Api> APIS = ServedApis.all();

    private static Api api(int key) {
        return APIS.stream().filter(api -> api.key() == key).findAny().orElseThrow();
    }

    private static RequestParser.@Nullable Parsed parse(ApiMessage request, short version, long maxBytes)
            throws BadFrameException {
        Api api = api(request.apiKey());
        ByteBuffer frame = RequestUtils.serialize(
                new RequestHeaderData().setClientId(""), api.requestHeaderVersion(version), request, version);
        return RequestParser.parse(api, version, frame, maxBytes);
    }

    private static MetadataRequestData metadata(int topics) {
        return new MetadataRequestData()
                .setTopics(Collections.nCopies(topics, new MetadataRequestTopic().setName("abc")));
    }

    /** The versions have plain and compact lists. */
    @ParameterizedTest
    @ValueSource(shorts = {4, 12})
    void countsElementsAndText(short version) throws Exception {
        assertThat(Objects.requireNonNull(parse(metadata(1_000), version, Long.MAX_VALUE))
                        .bytes())
                .isEqualTo(1_000 * (RequestParser.ELEMENT_BYTES + 6));
        assertThat(parse(metadata(1_000), version, 100_000)).isNull();
        assertThatExceptionOfType(BadFrameException.class)
                .isThrownBy(() -> parse(metadata(100_001), version, Long.MAX_VALUE))
                .withMessageContaining("the maximum is 100000");
    }

    @Test
    void limitsAllListsTogether() {
        OffsetFetchRequestTopic topic =
                new OffsetFetchRequestTopic().setName("t").setPartitionIndexes(Collections.nCopies(80_000, 1));
        OffsetFetchRequestData request = new OffsetFetchRequestData().setTopics(List.of(topic, topic, topic));
        assertThatExceptionOfType(BadFrameException.class)
                .isThrownBy(() -> parse(request, (short) 5, Long.MAX_VALUE))
                .withMessageContaining("more than 200000 elements");
    }

    @Test
    void allowsFewerElementsInAHashTable() {
        ProduceRequestData request = new ProduceRequestData();
        IntStream.rangeClosed(0, 10_000)
                .forEach(i -> request.topicData().add(new ProduceRequestData.TopicProduceData().setName("t" + i)));
        assertThatExceptionOfType(BadFrameException.class)
                .isThrownBy(() -> parse(request, (short) 9, Long.MAX_VALUE))
                .withMessageContaining("the maximum is 10000");
    }

    /** Each valid request is parsed. Each mutation of it is parsed or refused, with memory that its size bounds. */
    @Seeds(20)
    void parsesOrRefusesMutatedRequests(long seed) throws Exception {
        Random random = new Random(seed);
        ThreadMXBean threads = (ThreadMXBean) ManagementFactory.getThreadMXBean();
        int refused = 0;
        for (Api api : APIS) {
            ApiKeys key = ApiKeys.forId(api.key());
            short version = (short) random.nextInt(Math.max(api.lowest(), key.oldestVersion()), api.highest() + 1);
            byte[] valid = request(api, version, key.messageType.requestSchemas()[version], random);
            assertThat(RequestParser.parse(api, version, ByteBuffer.wrap(valid), Long.MAX_VALUE))
                    .isNotNull();
            for (int i = 0; i < 200; i++) {
                ByteBuffer mutated = ByteBuffer.wrap(mutated(valid, random));
                long before = threads.getCurrentThreadAllocatedBytes();
                try {
                    assertThat(RequestParser.parse(api, version, mutated, Long.MAX_VALUE))
                            .isNotNull();
                } catch (BadFrameException e) {
                    refused++;
                }
                assertThat(threads.getCurrentThreadAllocatedBytes() - before)
                        .as("bytes allocated for %s, version %d", key.name, version)
                        .isLessThan(2 << 20);
            }
        }
        assertThat(refused).isPositive();
    }

    private static byte[] request(Api api, short version, Schema schema, Random random) {
        Struct header = (Struct) value(RequestHeaderData.SCHEMAS[api.requestHeaderVersion(version)], random);
        Struct body = (Struct) value(schema, random);
        ByteBuffer bytes = ByteBuffer.allocate(header.sizeOf() + body.sizeOf());
        header.writeTo(bytes);
        body.writeTo(bytes);
        return bytes.array();
    }

    private static Object value(Type type, Random random) {
        if (type instanceof Schema schema) {
            Struct struct = new Struct(schema);
            for (BoundField field : schema.fields()) {
                struct.set(field, value(field.def.type, random));
            }
            return struct;
        }
        if (type.isArray()) {
            Object[] elements = new Object[random.nextInt(4)];
            Arrays.setAll(elements, i -> value(type.arrayElementType().orElseThrow(), random));
            return elements;
        }
        if (type instanceof TaggedFields) {
            return Collections.emptyNavigableMap();
        }
        String name = type.toString();
        return switch (name.substring(name.lastIndexOf('_') + 1)) {
            case "BOOLEAN" -> random.nextBoolean();
            case "INT8" -> (byte) random.nextInt();
            case "INT16" -> (short) random.nextInt();
            case "INT32" -> random.nextInt();
            case "INT64" -> random.nextLong();
            case "FLOAT64" -> random.nextDouble();
            case "UUID" -> new Uuid(random.nextLong(), random.nextLong());
            case "STRING" -> "n" + random.nextInt(1_000);
            case "BYTES" -> ByteBuffer.allocate(random.nextInt(20));
            case "RECORDS" -> MemoryRecords.readableRecords(ByteBuffer.allocate(random.nextInt(100)));
            default -> throw new AssertionError(name);
        };
    }

    private static byte[] mutated(byte[] valid, Random random) {
        byte[] bytes =
                Arrays.copyOf(valid, random.nextInt(4) == 0 ? random.nextInt(1, 2 * valid.length) : valid.length);
        byte[] extremes = {0, 1, 0x7f, (byte) 0x80, (byte) 0xff};
        for (int changes = random.nextInt(1, 4); changes > 0; changes--) {
            int from = random.nextInt(bytes.length);
            for (int at = from; at < Math.min(bytes.length, from + random.nextInt(1, 6)); at++) {
                bytes[at] = random.nextBoolean() ? extremes[random.nextInt(extremes.length)] : (byte) random.nextInt();
            }
        }
        return bytes;
    }
}
