package io.millrace.kafka.wire;

import static org.assertj.core.api.Assertions.assertThat;

import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.metadata.quota.QuotaEntity;
import io.millrace.broker.metadata.quota.QuotaKind;
import io.millrace.broker.metadata.quota.QuotaSet;
import io.millrace.broker.quota.QuotaManager;
import io.millrace.kafka.api.Api;
import io.netty.channel.embedded.EmbeddedChannel;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;
import org.apache.kafka.common.message.ProduceRequestData;
import org.apache.kafka.common.message.RequestHeaderData;
import org.apache.kafka.common.requests.RequestUtils;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

final class QuotaGateTest {
    private final EmbeddedChannel channel = new EmbeddedChannel();
    private final QuotaSet limit = new QuotaSet(Map.of(QuotaEntity.ofUser("*").key(QuotaKind.BYTES_IN), 100L));
    private final Admission admission = new Admission(
            1 << 20,
            0,
            Duration.ZERO,
            new QuotaManager(() -> limit, channel.eventLoop().ticker()::nanoTime));
    private final QuotaGate gate = new QuotaGate(admission, channel.eventLoop(), () -> {});

    /** Makes a debt of 20 seconds. */
    @BeforeEach
    void exceedTheQuota() {
        channel.freezeTime();
        gate.identify(Caller.anonymous(""));
        assertThat(after(0, true)).isEqualTo("admitted");
    }

    private String after(int seconds, boolean hasResponse) {
        channel.advanceTimeBy(seconds, TimeUnit.SECONDS);
        admission.tick();
        channel.runPendingTasks();
        if (!gate.admits(2_100, () -> hasResponse)) {
            return "waits";
        }
        return gate.isRefused() ? "refused" : "admitted";
    }

    @Test
    void anOverdueRequestIsRefusedWithoutACharge() {
        assertThat(Stream.of(0, 9, 1, 0, 1, 10).map(seconds -> after(seconds, true)))
                .containsExactly("waits", "waits", "refused", "waits", "refused", "admitted");
    }

    @Test
    void aRequestWithoutAResponseIsNeverRefused() {
        assertThat(Stream.of(0, 19, 2).map(seconds -> after(seconds, false)))
                .containsExactly("waits", "waits", "admitted");
    }

    @ParameterizedTest
    @CsvSource({"3, 0,", "3, 1,", "8, -1, id", "9, 0,", "12, -1,", "12, -1, id", "12, 0, id"})
    void acksAreReadFromTheBeginningOfARequest(short version, short acks, @Nullable String transactionalId) {
        Api api = Api.of(Api.PRODUCE, 0, 12, 9, ProduceRequestData::new, (request, call) -> new CompletableFuture<>());
        ByteBuffer frame = RequestUtils.serialize(
                new RequestHeaderData().setRequestApiVersion(version).setClientId("client"),
                api.requestHeaderVersion(version),
                new ProduceRequestData()
                        .setAcks(acks)
                        .setTransactionalId(transactionalId)
                        .setTimeoutMs(-1),
                version);
        assertThat(RequestParser.expectsResponse(api, frame)).isEqualTo(acks != 0);
        assertThat(RequestParser.expectsResponse(api, frame.limit(12))).isFalse();
    }
}
