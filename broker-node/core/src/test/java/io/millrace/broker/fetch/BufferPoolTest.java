package io.millrace.broker.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.junit.jupiter.api.Test;

class BufferPoolTest {
    private static final int POOL_BYTES = 1 << 20;

    private final BufferPool pool = new BufferPool(POOL_BYTES);

    @Test
    void openBuffersNeverOverlapAndAllMemoryReturns() {
        Random random = new Random(1);
        List<Map.Entry<BufferPool.Lease, byte[]>> open = new ArrayList<>();
        for (int step = 0; step < 500 || !open.isEmpty(); step++) {
            if (step < 500 && (open.isEmpty() || random.nextInt(5) < 3)) {
                byte[] content = new byte[random.nextInt(60_000)];
                Arrays.fill(content, (byte) step);
                BufferPool.Lease lease = pool.take(content.length);
                lease.buffer().put(0, content);
                open.add(Map.entry(lease, content));
            } else {
                var closed = open.remove(random.nextInt(open.size()));
                assertThat(closed.getKey().buffer()).isEqualTo(ByteBuffer.wrap(closed.getValue()));
                closed.getKey().close();
            }
        }
        assertThat(pool.usedBytes()).isZero();
    }

    @Test
    void aFullPoolUsesTheHeapAndASecondCloseFreesNothing() {
        BufferPool.Lease first = pool.take(POOL_BYTES);
        first.close();
        assertThat(pool.take(POOL_BYTES).buffer().isDirect()).isTrue();

        first.close();

        assertThat(pool.take(10_000).buffer().isDirect()).isFalse();
    }

    @Test
    void aResponseKeepsItsBuffersUntilItIsClosedAndThenGetsCopies() {
        ResponseBuffers response = new ResponseBuffers();
        BufferPool.Lease early = pool.take(8192);
        assertThat(response.keep(early, early.buffer()).isDirect()).isTrue();
        assertThat(pool.usedBytes()).isEqualTo(8192);

        response.close();

        BufferPool.Lease late = pool.take(8192);
        assertThat(response.keep(late, late.buffer()).isDirect()).isFalse();
        assertThat(pool.usedBytes()).isZero();
    }
}
