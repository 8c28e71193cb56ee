package io.millrace.broker.start;

import com.google.protobuf.ByteString;
import io.millrace.amqp.manage.DeclarationChecks;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.config.ConfigException;
import io.millrace.broker.config.Settings;
import io.millrace.broker.manage.DefinitionFile;
import io.millrace.broker.manage.Definitions;
import io.millrace.broker.periodic.PeriodicTasks;
import io.millrace.error.ErrorCode;
import io.millrace.error.FaultException;
import java.io.IOException;
import java.io.InputStream;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Objects;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The step that creates the resources of {@code definitions.file}. An invalid file stops the broker before it opens
 * anything. The state of the cluster never does, so that a file which has worked cannot prevent a restart. Thread safe.
 */
public final class DeclaredResources {
    private static final Logger LOG = LoggerFactory.getLogger(DeclaredResources.class);
    private static final int MAX_BYTES = 16 << 20;
    private static final Duration RETRY_PAUSE = Duration.ofMillis(200);

    /** After this time of failed attempts, the broker serves clients although it is not ready. */
    private static final Duration PATIENCE = Duration.ofSeconds(30);

    private static final List<ByteString> ARCHIVE_MARKS =
            Stream.of("1f8b", "28b52ffd", "504b0304").map(ByteString::fromHex).toList();

    private final CompletableFuture<Boolean> released = new CompletableFuture<>();
    private volatile @Nullable DefinitionFile pending;

    private DeclaredResources(@Nullable DefinitionFile file) {
        pending = file;
    }

    /** @throws ConfigException if the file is unreadable or invalid */
    public static DeclaredResources read(BrokerConfig config) {
        Path path = config.definitionsFile();
        if (path == null) {
            return new DeclaredResources(null);
        }
        try {
            return new DeclaredResources(DefinitionFile.parseStrictly(
                    content(path), new DeclarationChecks(), config.limits().maxBatchBytes()));
        } catch (FaultException e) {
            throw refused(path, e.fault().message());
        }
    }

    private static byte[] content(Path path) {
        try (InputStream in = Files.newInputStream(path)) {
            byte[] bytes = in.readNBytes(MAX_BYTES + 1);
            if (bytes.length > MAX_BYTES) {
                throw refused(
                        path,
                        "The file is larger than " + (MAX_BYTES >> 20)
                                + " MiB. Import parts of it with 'millrace definitions import'.");
            }
            if (ARCHIVE_MARKS.stream().anyMatch(ByteString.copyFrom(bytes)::startsWith)) {
                throw refused(path, "The file is compressed. Decompress it.");
            }
            return bytes;
        } catch (NoSuchFileException e) {
            throw refused(path, "The file does not exist.");
        } catch (AccessDeniedException e) {
            throw refused(path, "The broker's user has no permission to read the file.");
        } catch (IOException e) {
            throw refused(path, "Cannot read the file: " + e.getMessage());
        }
    }

    private static ConfigException refused(Path path, String cause) {
        return new ConfigException(
                ErrorCode.INVALID_CONFIG, Settings.DEFINITIONS_FILE.key() + ": " + path + ": " + cause);
    }

    boolean isApplied() {
        return pending == null;
    }

    /** Whether Kafka's and RabbitMQ's clients may connect. Before, they could create a declared name with other values. */
    boolean admitsClients() {
        return isApplied() || released.isDone();
    }

    /** Applies the file, and repeats that until it succeeds. A registered broker waits until it admits clients. */
    public void apply(Host host, ClusterRole role, ClusterRole.Active active, Definitions definitions) {
        if (isApplied()) {
            return;
        }
        PeriodicTasks tasks = host.newTasks("definitions");
        AtomicLong since = new AtomicLong(host.nanos().getAsLong());
        boolean waits = active.isRegistered();
        tasks.every("definitions", Duration.ZERO, RETRY_PAUSE, () -> {
            try {
                if (!waits && !active.isRegistered()) {
                    since.set(host.nanos().getAsLong());
                } else if (role.isCurrent() && attempt(definitions)) {
                    tasks.stop();
                }
            } finally {
                if (isApplied() || host.nanos().getAsLong() - since.get() > PATIENCE.toNanos()) {
                    released.complete(true);
                }
            }
        });
        if (waits) {
            released.join();
        }
    }

    private boolean attempt(Definitions definitions) {
        try {
            definitions.createMissing(Objects.requireNonNull(pending));
            pending = null;
        } catch (FaultException e) {
            if (released.isDone()) {
                throw e;
            }
            // This is usual while several brokers start at once.
            LOG.debug("Applying the definitions file again: {}", e.fault().message());
        }
        return isApplied();
    }
}
