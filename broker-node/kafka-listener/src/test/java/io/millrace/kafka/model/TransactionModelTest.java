package io.millrace.kafka.model;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.testing.AlsoNightly;
import io.millrace.testing.Seeds;
import java.util.function.Function;
import java.util.stream.LongStream;
import org.junit.jupiter.api.Test;

class TransactionModelTest {
    @Seeds(10)
    @AlsoNightly
    void transactionsKeepTheirInvariants(long seed) {
        assertThat(KafkaModel.failure(seed)).isEmpty();
    }

    @Test
    void theCopiersMakeProgress() {
        assertThat(LongStream.range(0, 5)
                        .map(seed -> new TransactionModel(seed).run(KafkaModel::new))
                        .sum())
                .isGreaterThan(25);
    }

    @Seeds(5)
    @AlsoNightly
    void nativeTransactionsKeepTheirInvariants(long seed) {
        assertThat(NativeModel.failure(seed)).isEmpty();
    }

    @Test
    void theNativeClientsMakeProgress() {
        assertThat(LongStream.range(0, 5)
                        .map(seed -> new TransactionModel(seed).run(NativeModel::new))
                        .sum())
                .isGreaterThan(15);
    }

    @Test
    void aSeedRepeatsExactly() {
        assertThat(trace(KafkaModel::new)).isEqualTo(trace(KafkaModel::new));
        assertThat(trace(NativeModel::new)).isEqualTo(trace(NativeModel::new));
    }

    private static String trace(Function<TransactionModel, TransactionModel.Workload> clients) {
        TransactionModel model = new TransactionModel(1);
        model.run(clients);
        return model.simulation.trace();
    }
}
