package io.millrace.broker.forward;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.v1.FetchRequest;
import io.millrace.v1.FetchResponse;
import io.millrace.v1.FetchResult;
import java.util.HashSet;
import java.util.Set;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

final class PartRotationTest {
    @ParameterizedTest
    @ValueSource(ints = {1, 2, 4})
    void eachPartComesFirstAndKeepsItsResult(int step) {
        FetchRequest.Builder builder = FetchRequest.newBuilder();
        for (int number = 0; number < 4; number++) {
            builder.addPartsBuilder().setPartition(number);
        }
        Set<Integer> firsts = new HashSet<>();
        for (long turn = 0; turn < 20; turn++) {
            FetchRequest request = builder.setRequestId(turn * step).build();
            PartRotation rotation = PartRotation.of(request);
            FetchRequest sent = rotation.apply(request);
            firsts.add(sent.getParts(0).getPartition());
            FetchResponse.Builder response = FetchResponse.newBuilder();
            for (int part = 0; part < 4; part++) {
                response.addResultsBuilder()
                        .setPart(part)
                        .setLogEnd(sent.getParts(part).getPartition());
            }

            assertThat(rotation.revert(response.build()).getResultsList())
                    .allMatch(result -> result.getPart() == result.getLogEnd())
                    .extracting(FetchResult::getPart)
                    .containsExactly(0, 1, 2, 3);
        }
        assertThat(firsts).hasSize(4);
    }
}
