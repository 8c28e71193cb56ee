package io.millrace.broker.produce;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.produce.PlainRecords.Plain;
import io.millrace.record.RecordHeader;
import java.util.List;
import org.junit.jupiter.api.Test;

class RequestHashTest {
    private static final byte[] A = {'a'};
    private static final byte[] EMPTY = {};

    private static int hash(Plain... records) {
        return RequestHash.of(List.of(records));
    }

    @Test
    void everyFieldThatTheClientSetsChangesTheHash() {
        Plain key = new Plain(A, null, List.of(), null, null);
        Plain value = new Plain(null, A, List.of(), null, null);

        assertThat(List.of(
                        hash(key),
                        hash(value),
                        hash(key, value),
                        hash(value, key),
                        hash(new Plain(A, EMPTY, List.of(), null, null)),
                        hash(new Plain(EMPTY, A, List.of(), null, null)),
                        hash(new Plain(A, null, List.of(), 0L, null)),
                        hash(new Plain(A, null, List.of(new RecordHeader("a", null)), null, null)),
                        hash(new Plain(A, null, List.of(new RecordHeader("b", null)), null, null)),
                        hash(new Plain(A, null, List.of(new RecordHeader("a", A)), null, null))))
                .doesNotHaveDuplicates();
    }

    @Test
    void theStoredHashOfARecordNeverChanges() {
        List<RecordHeader> headers = List.of(new RecordHeader("h", A));

        assertThat(hash(new Plain(A, EMPTY, headers, 5L, null)))
                .isEqualTo(hash(new Plain(A, EMPTY, headers, 5L, 3)))
                .isEqualTo(0x9E5E936D);
    }
}
