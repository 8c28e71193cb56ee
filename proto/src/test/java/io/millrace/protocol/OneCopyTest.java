package io.millrace.protocol;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.ByteOutput;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;
import io.grpc.KnownLength;
import io.grpc.StatusRuntimeException;
import io.grpc.protobuf.ProtoUtils;
import io.millrace.v1.FetchResponse;
import io.millrace.v1.FetchResult;
import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Test;

class OneCopyTest {
    private final OneCopy<FetchResponse> marshaller = new OneCopy<>(
            ProtoUtils.marshaller(FetchResponse.getDefaultInstance()), FetchResponse.parser(), byte[]::new);

    /** As gRPC hands them over. */
    private static final class MessageStream extends ByteArrayInputStream implements KnownLength {
        MessageStream(byte[] message) {
            super(message);
        }
    }

    @Test
    void allByteFieldsShareTheOneArray() throws IOException {
        FetchResponse sent = response();
        for (InputStream stream :
                List.of(new MessageStream(sent.toByteArray()), new ByteArrayInputStream(sent.toByteArray()))) {
            FetchResponse read = marshaller.parse(stream);
            assertThat(read).isEqualTo(sent);
            List<byte[]> arrays = new ArrayList<>();
            for (FetchResult result : read.getResultsList()) {
                arrays.add(arrayOf(result.getBatches()));
            }
            assertThat(arrays).hasSize(2);
            assertThat(arrays.get(0)).isSameAs(arrays.get(1)).hasSize(sent.getSerializedSize());
        }
    }

    @Test
    void aMessageCutShortIsAnError() {
        byte[] message = response().toByteArray();
        assertThatThrownBy(() -> marshaller.parse(new MessageStream(java.util.Arrays.copyOf(message, 5000))))
                .isInstanceOf(StatusRuntimeException.class)
                .hasMessageContaining("cannot be read");
    }

    private static FetchResponse response() {
        return FetchResponse.newBuilder()
                .setRequestId(7)
                .addResults(FetchResult.newBuilder().setBatches(ByteString.copyFrom(new byte[4000])))
                .addResults(FetchResult.newBuilder().setBatches(ByteString.copyFrom(new byte[9000])))
                .build();
    }

    private static byte[] arrayOf(ByteString bytes) throws IOException {
        List<byte[]> arrays = new ArrayList<>();
        UnsafeByteOperations.unsafeWriteTo(bytes, new ByteOutput() {
            @Override
            public void write(byte value) {
                throw new AssertionError("bytes come in arrays");
            }

            @Override
            public void write(byte[] value, int offset, int length) {
                arrays.add(value);
            }

            @Override
            public void writeLazy(byte[] value, int offset, int length) {
                arrays.add(value);
            }

            @Override
            public void write(ByteBuffer value) {
                throw new AssertionError("bytes come in arrays");
            }

            @Override
            public void writeLazy(ByteBuffer value) {
                throw new AssertionError("bytes come in arrays");
            }
        });
        assertThat(arrays).hasSize(1);
        return arrays.get(0);
    }
}
