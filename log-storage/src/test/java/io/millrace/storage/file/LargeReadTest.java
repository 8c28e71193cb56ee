package io.millrace.storage.file;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.lang.management.BufferPoolMXBean;
import java.lang.management.ManagementFactory;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.Random;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

final class LargeReadTest {
    @Test
    void aLargeReadLeavesNoLargeDirectBuffer(@TempDir Path directory) throws IOException {
        byte[] content = new byte[(32 << 20) + 7];
        new Random(1).nextBytes(content);
        Path path = Files.write(directory.resolve("file"), content);
        ByteBuffer target = ByteBuffer.allocate(content.length);

        try (BufferedFile file = new BufferedFile(path, StandardOpenOption.READ)) {
            long before = directBytes();
            assertThat(file.read(target, 0)).isEqualTo(content.length);
            assertThat(directBytes() - before).isLessThan(content.length / 2);
        }
        assertThat(target.flip().mismatch(ByteBuffer.wrap(content))).isEqualTo(-1);
    }

    private static long directBytes() {
        return ManagementFactory.getPlatformMXBeans(BufferPoolMXBean.class).stream()
                .filter(pool -> pool.getName().equals("direct"))
                .mapToLong(BufferPoolMXBean::getMemoryUsed)
                .sum();
    }
}
