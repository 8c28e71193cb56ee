package io.millrace.broker.login;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.millrace.broker.config.BrokerConfig;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.nio.file.StandardOpenOption;
import java.nio.file.attribute.FileAttribute;
import java.nio.file.attribute.PosixFilePermissions;
import java.util.Set;
import java.util.concurrent.atomic.LongAdder;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes the lines of the audit log to a file that only its owner can read, or to the logger {@code millrace.audit}. A
 * full file becomes {@code NAME.1}, and the numbers of earlier ones rise. Each line opens the file again, so other
 * programs may move it. A line that cannot be written to the file goes to the logger, and is counted. Thread safe.
 */
public final class AuditLines implements Consumer<String> {
    private static final Logger LOG = LoggerFactory.getLogger(AuditLines.class);
    private static final Logger AUDIT = LoggerFactory.getLogger("millrace.audit");

    private static final int EARLIER_FILES = 9;
    private static final FileAttribute<?> OWNER_ONLY =
            PosixFilePermissions.asFileAttribute(PosixFilePermissions.fromString("rw-------"));

    private final @Nullable Path file;
    private final long maxBytes;
    private final LongAdder failures = new LongAdder();

    @GuardedBy("this")
    private boolean isFailing;

    /** @param directory of relative paths */
    public AuditLines(Path directory, BrokerConfig.Audit settings) {
        this.file = settings.file().isEmpty() ? null : directory.resolve(settings.file());
        this.maxBytes = settings.fileBytes();
    }

    @Override
    public void accept(String line) {
        if (file == null || !write(file, line)) {
            AUDIT.info("{}", line);
        }
    }

    private synchronized boolean write(Path to, String line) {
        try {
            append(to, StandardCharsets.UTF_8.encode(line + "\n"));
            isFailing = false;
            return true;
        } catch (IOException e) {
            failures.increment();
            if (!isFailing) {
                LOG.error(
                        "Cannot write the audit log {}. Audit events go to the broker log until the file is writable"
                                + " again: {}",
                        to,
                        e.toString());
            }
            isFailing = true;
            return false;
        }
    }

    private void append(Path to, ByteBuffer line) throws IOException {
        if (size(to) + line.remaining() > maxBytes) {
            for (int number = EARLIER_FILES - 1; number >= 0; number--) {
                rename(to, number);
            }
        }
        try (FileChannel out =
                FileChannel.open(to, Set.of(StandardOpenOption.CREATE, StandardOpenOption.APPEND), OWNER_ONLY)) {
            while (line.hasRemaining()) {
                var _ = out.write(line);
            }
        }
    }

    private static long size(Path file) throws IOException {
        try {
            return Files.size(file);
        } catch (NoSuchFileException e) {
            return 0;
        }
    }

    private static void rename(Path file, int number) throws IOException {
        Path from = number == 0 ? file : file.resolveSibling(file.getFileName() + "." + number);
        if (Files.exists(from)) {
            var _ = Files.move(
                    from,
                    file.resolveSibling(file.getFileName() + "." + (number + 1)),
                    StandardCopyOption.REPLACE_EXISTING);
        }
    }

    /** Returns the number of lines that could not be written to the file. */
    public long failures() {
        return failures.sum();
    }
}
