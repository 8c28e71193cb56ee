package io.millrace.broker.rpc.fetch;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.protobuf.ByteString;
import io.grpc.Drainable;
import io.millrace.broker.fetch.ResponseBuffers;
import io.millrace.broker.rpc.call.FetchReply;
import io.millrace.testing.Seeds;
import io.millrace.v1.FetchResponse;
import io.millrace.v1.FetchResult;
import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.Map;
import java.util.Random;

/** Without the port's allocator, the marshaller copies the pooled batches. */
final class CopiedRepliesTest {
    @Seeds(20)
    void aReplyParsesAsItsResponse(long seed) throws IOException {
        Random random = new Random(seed);
        FetchResponse.Builder expected =
                FetchResponse.newBuilder().setRequestId(seed).setInSession(true);
        FetchResponse.Builder fields = expected.clone();
        Map<Integer, ByteBuffer> pooled = new HashMap<>();
        for (int part = 0; part < 20; part++) {
            byte[] batches = new byte[random.nextInt(1, 2 << random.nextInt(16))];
            random.nextBytes(batches);
            FetchResult.Builder result =
                    FetchResult.newBuilder().setPart(part).setBatches(ByteString.copyFrom(batches));
            expected.addResults(result);
            if (random.nextBoolean()) {
                pooled.put(
                        part,
                        ByteBuffer.allocateDirect(batches.length).put(batches).flip());
                result.clearBatches();
            }
            fields.addResults(result);
        }
        InputStream stream = new LentReplies().stream(new FetchReply(fields.build(), pooled, new ResponseBuffers()));
        ByteArrayOutputStream sent = new ByteArrayOutputStream();
        assertThat(stream.available())
                .isEqualTo(((Drainable) stream).drainTo(sent))
                .isEqualTo(sent.size());
        assertThat(FetchResponse.parseFrom(sent.toByteArray())).isEqualTo(expected.build());
    }
}
