package io.millrace.broker.forward;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.millrace.v1.FetchPart;
import io.millrace.v1.FetchRequest;
import io.millrace.v1.FetchResponse;
import io.millrace.v1.FetchResult;
import org.junit.jupiter.api.Test;

class RemoteBacklogsTest {
    private final RemoteBacklogs backlogs = new RemoteBacklogs();

    private static FetchRequest fetch(int partition, long offset) {
        return FetchRequest.newBuilder()
                .addParts(FetchPart.newBuilder()
                        .setTopic("t")
                        .setPartition(partition)
                        .setOffset(offset))
                .build();
    }

    private void answer(int bytes) {
        backlogs.answered(
                fetch(0, 0),
                FetchResponse.newBuilder()
                        .addResults(FetchResult.newBuilder()
                                .setLogEnd(100)
                                .setBatches(ByteString.copyFrom(new byte[bytes])))
                        .build());
    }

    @Test
    void onlyTheNextFetchOfABacklogSkipsItsWait() {
        answer(0);
        assertThat(backlogs.take(fetch(0, 1))).isFalse();
        answer(100);
        assertThat(backlogs.take(fetch(0, 1))).isTrue();
        answer(1 << 20);
        assertThat(backlogs.take(fetch(1, 50))).isFalse();
        assertThat(backlogs.take(fetch(0, 50))).isTrue();
        assertThat(backlogs.take(fetch(0, 50))).isFalse();
        answer(1 << 20);
        assertThat(backlogs.take(fetch(0, 100))).isFalse();
        answer(1 << 20);
        assertThat(backlogs.take(fetch(0, 50).toBuilder().setMinBytes(2).build()))
                .isFalse();
    }
}
