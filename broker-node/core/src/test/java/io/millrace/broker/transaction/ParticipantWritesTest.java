package io.millrace.broker.transaction;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultCodec;
import io.millrace.internal.v1.AppendInTransactionResponse;
import java.nio.ByteBuffer;
import java.util.ArrayDeque;
import java.util.Collections;
import java.util.Deque;
import java.util.List;
import org.junit.jupiter.api.Test;

class ParticipantWritesTest {
    private final List<Deque<ByteBuffer>> unsent = List.of(batches(70), batches(3));

    private static Deque<ByteBuffer> batches(int count) {
        return new ArrayDeque<>(Collections.nCopies(count, ByteBuffer.allocate(0)));
    }

    private List<Fault> refuse(int... indexes) {
        AppendInTransactionResponse.Builder response = AppendInTransactionResponse.newBuilder();
        for (int index : indexes) {
            response.putErrors(index, new FaultCodec(1).encode(Fault.of(ErrorCode.OVERLOADED, "", "")));
        }
        return ParticipantWrites.removeStored(unsent, response.build());
    }

    @Test
    void theLastBatchesOfAPartitionCanBeRepeated() {
        assertThat(refuse(63, 65, 66)).hasSize(3).allMatch(ShardCalls::isRefusedForNow);
        assertThat(unsent).extracting(Deque::size).containsExactly(7, 2);
    }

    @Test
    void aBatchThatWasOvertakenCannot() {
        assertThat(refuse(65)).anyMatch(fault -> !ShardCalls.isRefusedForNow(fault));
    }
}
