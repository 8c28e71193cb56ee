package io.millrace.bench.measure;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.math.Quantiles;
import io.millrace.broker.fixture.NumberedSchemas;
import io.millrace.broker.fixture.TestBroker;
import io.millrace.client.Millrace;
import io.millrace.client.MillraceClient;
import io.millrace.client.NewTopic;
import io.millrace.client.Producer;
import io.millrace.client.ProducerRecord;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.concurrent.atomic.LongAdder;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Compares a producer's rate with and without {@code schema.validation=id}, in runs whose order alternates. */
@Timeout(900)
final class SchemaValidationMeasurement {
    private static final int RECORDS = Figures.scaled(1_000_000);
    private static final int VALUE_BYTES = 100;
    private static final int WARM_UP_PAIRS = 4;
    private static final int PAIRS = 15;
    private static final String TOPIC = "orders";

    @Test
    void checkingIdsCostsAtMostTenPercent(@TempDir Path directory) {
        try (TestBroker broker = TestBroker.start(directory);
                MillraceClient client = Millrace.connect("127.0.0.1:" + broker.port("grpc"))) {
            client.admin().createTopic(NewTopic.of(TOPIC, 4));
            byte[] value = NumberedSchemas.value(NumberedSchemas.register(client, TOPIC, 1), VALUE_BYTES);
            List<Double> rates = new ArrayList<>();
            List<Double> costs = new ArrayList<>();
            for (int pair = -WARM_UP_PAIRS; pair < PAIRS; pair++) {
                boolean checksFirst = pair % 2 == 0;
                double first = rate(client, checksFirst, value);
                double second = rate(client, !checksFirst, value);
                if (pair >= 0) {
                    rates.add(checksFirst ? second : first);
                    costs.add(100 * (1 - (checksFirst ? first / second : second / first)));
                }
            }
            double cost = Quantiles.median().compute(costs);
            Figures.print(
                    "schema.validation=id: costs %.1f %% (%.1f to %.1f in %d pairs of runs) of %,.0f records/s of %d bytes",
                    cost,
                    Collections.min(costs),
                    Collections.max(costs),
                    PAIRS,
                    Quantiles.median().compute(rates),
                    VALUE_BYTES);
            assertThat(cost).isLessThanOrEqualTo(10);
        }
    }

    private static double rate(MillraceClient client, boolean checksIds, byte[] value) {
        client.admin().alterTopicConfig(TOPIC, Map.of("schema.validation", checksIds ? "id" : "off"), List.of());
        LongAdder failures = new LongAdder();
        long start = System.nanoTime();
        try (Producer producer = client.newProducer()) {
            for (int i = 0; i < RECORDS; i++) {
                producer.send(ProducerRecord.of(TOPIC, value), (stored, failure) -> {
                    if (failure != null) {
                        failures.increment();
                    }
                });
            }
        }
        double seconds = Figures.secondsSince(start);
        assertThat(failures.sum()).isZero();
        return RECORDS / seconds;
    }
}
