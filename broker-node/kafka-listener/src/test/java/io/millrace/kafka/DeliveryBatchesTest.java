package io.millrace.kafka;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.queue.worker.Delivery;
import io.millrace.broker.queue.worker.Reservation;
import io.millrace.kafka.batch.DeliveryBatches;
import io.millrace.record.LogRecord;
import java.util.List;
import java.util.stream.IntStream;
import org.apache.kafka.common.record.internal.MemoryRecords;
import org.junit.jupiter.api.Test;

class DeliveryBatchesTest {
    @Test
    void timestampsAreUnchanged() {
        List<Long> timestamps = List.of(-5_000L, 7L, -1L, Long.MIN_VALUE, Long.MAX_VALUE);
        List<Delivery> deliveries = IntStream.range(0, timestamps.size())
                .mapToObj(i -> new Delivery(
                        0, new LogRecord(i, timestamps.get(i), null, null, List.of()), 1, 0, "", Reservation.NONE))
                .toList();
        assertThat(((MemoryRecords) DeliveryBatches.of(deliveries, false)).records())
                .extracting(record -> record.timestamp())
                .isEqualTo(timestamps);
    }
}
