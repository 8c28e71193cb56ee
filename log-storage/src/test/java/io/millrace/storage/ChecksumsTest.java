package io.millrace.storage;

import static java.nio.charset.StandardCharsets.UTF_8;
import static org.assertj.core.api.Assertions.assertThat;

import java.nio.ByteBuffer;
import org.junit.jupiter.api.Test;

class ChecksumsTest {

    @Test
    void coversTheRemainingBytesWithoutConsumingThem() {
        ByteBuffer bytes = ByteBuffer.wrap("x123456789y".getBytes(UTF_8), 1, 9);

        assertThat(Checksums.crc32c(bytes)).isEqualTo(0xE3069283);
        assertThat(bytes.remaining()).isEqualTo(9);
    }
}
