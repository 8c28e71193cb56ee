package io.millrace.kafka.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.kafka.batch.KafkaRecords;
import io.netty.buffer.ByteBuf;
import io.netty.buffer.UnpooledByteBufAllocator;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.Random;
import java.util.function.IntFunction;
import org.apache.kafka.common.message.FetchResponseData;
import org.apache.kafka.common.protocol.ByteBufferAccessor;
import org.junit.jupiter.api.Test;

/** Netty writes each chunk with one system call. */
final class ResponseChunksTest {
    private static final short VERSION = 12;

    private final UnpooledByteBufAllocator allocator = new UnpooledByteBufAllocator(true);

    @Test
    void oneRecordAmongAThousandPartitionsIsOneWrite() {
        assertWritten(response(1_000, number -> ByteBuffer.allocate(number == 500 ? 100 : 0)), 1, 64 << 10);
    }

    @Test
    void directRecordsAreGatheredWithoutACopy() {
        assertWritten(response(300, number -> ByteBuffer.allocateDirect(15_000)), 18, 3 << 10);
    }

    @Test
    void heapAndSmallRecordsAreCopiedOneChunkAtATime() {
        assertWritten(
                response(2_000, number -> number == 7 ? ByteBuffer.allocate(600_000) : ByteBuffer.allocateDirect(100)),
                4,
                256 << 10);
    }

    private void assertWritten(FetchResponseData response, int writes, long maxCopiedBytes) {
        ResponseChunks chunks = new ResponseChunks(
                ResponseWriter.size(1, (short) 0, response, VERSION).write());
        ByteBuffer sent = ByteBuffer.allocate((int) chunks.length());
        for (int i = 0; i < writes; i++) {
            ByteBuf chunk = Objects.requireNonNull(chunks.readChunk(allocator));
            assertThat(chunk.isDirect()).isTrue();
            assertThat(chunk.nioBufferCount()).isLessThanOrEqualTo(1_024);
            assertThat(allocator.metric().usedDirectMemory()).isLessThanOrEqualTo(maxCopiedBytes);
            Arrays.stream(chunk.nioBuffers()).forEach(sent::put);
            chunk.release();
        }
        assertThat(chunks.isEndOfInput()).isTrue();
        assertThat(allocator.metric().usedDirectMemory()).isZero();
        assertThat(new FetchResponseData(new ByteBufferAccessor(sent.position(2 * Integer.BYTES)), VERSION)
                        .equals(response))
                .isTrue();
    }

    private static FetchResponseData response(int partitions, IntFunction<ByteBuffer> buffers) {
        Random random = new Random(1);
        FetchResponseData.FetchableTopicResponse topic = new FetchResponseData.FetchableTopicResponse().setTopic("t");
        for (int number = 0; number < partitions; number++) {
            ByteBuffer records = buffers.apply(number);
            byte[] bytes = new byte[records.remaining()];
            random.nextBytes(bytes);
            topic.partitions()
                    .add(new FetchResponseData.PartitionData()
                            .setPartitionIndex(number)
                            .setRecords(KafkaRecords.of(records.put(bytes).flip())));
        }
        return new FetchResponseData().setResponses(List.of(topic));
    }
}
