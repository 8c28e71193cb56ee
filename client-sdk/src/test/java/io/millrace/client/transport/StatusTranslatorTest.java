package io.millrace.client.transport;

import static org.assertj.core.api.Assertions.assertThat;

import io.grpc.Metadata;
import io.grpc.Status;
import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultCodec;
import io.millrace.v1.ErrorDetail;
import java.net.ConnectException;
import java.net.UnknownHostException;
import java.nio.channels.ClosedChannelException;
import java.nio.charset.StandardCharsets;
import java.security.cert.CertificateException;
import javax.net.ssl.SSLHandshakeException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class StatusTranslatorTest {
    private static Fault translated(Status status, byte[] detail) {
        Metadata trailers = new Metadata();
        trailers.put(StatusTranslator.ERROR_DETAIL, detail);
        return StatusTranslator.of(status, trailers, "broker/b:1", Effect.NOT_WRITTEN);
    }

    @Test
    void readsAnErrorOfANewerBrokerAsThatOfAPart() {
        ErrorDetail detail = ErrorDetail.newBuilder()
                .setCodeValue(777)
                .setRetryable(true)
                .setMessage("something new")
                .setResource("topic/t")
                .build();
        Fault fault = translated(Status.UNAVAILABLE, detail.toByteArray());
        assertThat(fault).isEqualTo(FaultCodec.decode(detail));
        assertThat(fault.code()).isEqualTo(ErrorCode.INTERNAL);
        assertThat(fault.effect()).isEqualTo(Effect.UNKNOWN);
        assertThat(fault.message()).contains("777", "something new");
    }

    @Test
    void saysWhenTheDetailCannotBeRead() {
        Fault fault = translated(Status.UNAVAILABLE, "nonsense".getBytes(StandardCharsets.UTF_8));
        assertThat(fault.code()).isEqualTo(ErrorCode.INTERNAL);
        assertThat(fault.resource()).isEqualTo("broker/b:1");
    }

    @Test
    void knowsThatARequestWithoutAConnectionWasNotWritten() {
        Status away = Status.UNAVAILABLE.withDescription("io").withCause(new ConnectException("refused"));
        Fault fault = StatusTranslator.of(away, null, "broker/b:1", Effect.UNKNOWN);
        assertThat(fault)
                .isEqualTo(
                        new Fault(ErrorCode.SHARD_UNAVAILABLE, "io: refused", "broker/b:1", Effect.NOT_WRITTEN, null));
        Fault lost = StatusTranslator.of(Status.UNAVAILABLE, null, "broker/b:1", Effect.UNKNOWN);
        assertThat(lost.effect()).isEqualTo(Effect.UNKNOWN);
    }

    @Test
    void aRequestToAnUnknownHostWasNotWritten() {
        Status unresolved = Status.UNAVAILABLE.withCause(new UnknownHostException("b"));

        assertThat(StatusTranslator.of(unresolved, null, "broker/b:1", Effect.UNKNOWN))
                .isEqualTo(new Fault(ErrorCode.SHARD_UNAVAILABLE, "b", "broker/b:1", Effect.NOT_WRITTEN, null));
    }

    @ParameterizedTest
    @CsvSource({
        "DEADLINE_EXCEEDED, DEADLINE_EXCEEDED, UNKNOWN",
        "CANCELLED, CANCELLED, UNKNOWN",
        "RESOURCE_EXHAUSTED, OVERLOADED, NOT_WRITTEN",
        "INVALID_ARGUMENT, INVALID_REQUEST, NOT_WRITTEN",
        "UNIMPLEMENTED, UNSUPPORTED_VERSION, NOT_WRITTEN",
        "DATA_LOSS, INTERNAL, UNKNOWN"
    })
    void translatesAStatusWithoutDetails(Status.Code status, ErrorCode code, Effect effect) {
        Fault fault = StatusTranslator.of(status.toStatus(), null, "broker/b:1", Effect.UNKNOWN);

        assertThat(fault.code()).isEqualTo(code);
        assertThat(fault.effect()).isEqualTo(effect);
    }

    @Test
    void namesWhatIsWrongWithACertificate() {
        Status refused = Status.UNAVAILABLE
                .withDescription("io exception")
                .withCause(new SSLHandshakeException("engine problem")
                        .initCause(new CertificateException("unable to find valid certification path")));
        Fault fault = StatusTranslator.of(refused, null, "broker/b:1", Effect.UNKNOWN);
        assertThat(fault.message()).isEqualTo("the TLS connection failed: unable to find valid certification path");
        assertThat(fault.effect()).isEqualTo(Effect.NOT_WRITTEN);
    }

    @Test
    void namesHttpPort() {
        Status wrongPort = Status.INTERNAL
                .withDescription("http2 exception")
                .withCause(new IllegalStateException(
                        "First received frame was not SETTINGS. Hex dump for first 5 bytes: 485454502f"));
        Fault fault = StatusTranslator.of(wrongPort, null, "broker/b:7071", Effect.UNKNOWN);
        assertThat(fault.code()).isEqualTo(ErrorCode.UNSUPPORTED_VERSION);
        assertThat(fault.message()).contains("an HTTP port").contains("gRPC port, 7070");
        assertThat(fault.effect()).isEqualTo(Effect.NOT_WRITTEN);
    }

    @Test
    void aConnectionThatBreaksUnderACallIsNoBug() {
        Status broken = Status.UNKNOWN.withDescription("channel closed").withCause(new ClosedChannelException());
        Fault fault = StatusTranslator.of(broken, null, "broker/b:1", Effect.UNKNOWN);
        assertThat(fault.code()).isEqualTo(ErrorCode.SHARD_UNAVAILABLE);
        assertThat(fault.effect()).isEqualTo(Effect.UNKNOWN);
        assertThat(StatusTranslator.of(Status.UNKNOWN, null, "broker/b:1", Effect.UNKNOWN)
                        .code())
                .isEqualTo(ErrorCode.INTERNAL);
    }
}
