package io.millrace.broker.start;

import com.google.protobuf.ByteString;
import io.millrace.amqp.manage.DeclarationChecks;
import io.millrace.broker.config.BrokerConfig;
import io.millrace.broker.config.ConfigException;
import io.millrace.broker.config.Settings;
import io.millrace.broker.login.Logins;
import io.millrace.broker.manage.DefinitionFile;
import io.millrace.broker.manage.Definitions;
import io.millrace.broker.periodic.PeriodicTasks;
import io.millrace.error.FaultException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The step that creates the {@link FirstAdministrator} and the resources of {@code definitions.file}. Invalid definitions
 * stop the broker before it opens anything. The state of the cluster never does, so that a file which has worked cannot
 * prevent a restart. Thread safe.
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
    private volatile @Nullable FirstAdministrator administrator;

    private DeclaredResources(@Nullable DefinitionFile file, @Nullable FirstAdministrator administrator) {
        this.pending = file;
        this.administrator = administrator;
    }

    /** @throws ConfigException if the definitions are unreadable or invalid */
    public static DeclaredResources read(BrokerConfig config) {
        Path path = config.definitionsFile();
        return new DeclaredResources(
                path == null ? null : parse(new ConfiguredFile(Settings.DEFINITIONS_FILE, path), config),
                FirstAdministrator.of(config.administrator()));
    }

    private static DefinitionFile parse(ConfiguredFile file, BrokerConfig config) {
        byte[] bytes = file.read(MAX_BYTES + 1);
        if (bytes.length > MAX_BYTES) {
            throw file.refused("The file is larger than " + (MAX_BYTES >> 20)
                    + " MiB. Import parts of it with 'millrace definitions import'.");
        }
        if (ARCHIVE_MARKS.stream().anyMatch(ByteString.copyFrom(bytes)::startsWith)) {
            throw file.refused("The file is compressed. Decompress it.");
        }
        try {
            return DefinitionFile.parseStrictly(
                    file.decode(bytes).getBytes(StandardCharsets.UTF_8),
                    new DeclarationChecks(),
                    config.limits().maxBatchBytes());
        } catch (FaultException e) {
            throw file.refused(e.fault().message());
        }
    }

    private boolean isApplied() {
        return pending == null && administrator == null;
    }

    List<String> unreadyReasons() {
        return isApplied()
                ? List.of()
                : List.of((administrator == null ? "definitions.file" : "admin.password-file") + " is not applied yet");
    }

    /** Whether Kafka's and RabbitMQ's clients may connect. Before, they could create a declared name with other values. */
    boolean admitsClients() {
        return isApplied() || released.isDone();
    }

    /** Applies the files, and repeats that until it succeeds. A registered broker waits until it admits clients. */
    public void apply(Host host, ClusterRole role, ClusterRole.Active active, Logins logins, Definitions definitions) {
        if (isApplied()) {
            return;
        }
        PeriodicTasks tasks = host.newTasks("definitions");
        AtomicLong since = new AtomicLong(host.nanos().getAsLong());
        boolean waits = active.isRegistered();
        FirstAdministrator first = administrator;
        if (waits && first != null) {
            first.check(logins, host.view().image().access());
        }
        tasks.every("definitions", Duration.ZERO, RETRY_PAUSE, () -> {
            try {
                if (!waits && !active.isRegistered()) {
                    since.set(host.nanos().getAsLong());
                } else if (role.isCurrent() && attempt(host, logins, definitions)) {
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

    private boolean attempt(Host host, Logins logins, Definitions definitions) {
        try {
            FirstAdministrator first = administrator;
            if (first != null) {
                first.createIfFirst(logins, host.view().image().access());
                administrator = null;
            }
            DefinitionFile file = pending;
            if (file != null) {
                definitions.createMissing(file);
                pending = null;
            }
        } catch (FaultException e) {
            if (released.isDone()) {
                throw e;
            }
            // This is usual while several brokers start at once.
            LOG.debug(
                    "Failed to create the declared resources; will retry: {}",
                    e.fault().message());
        }
        return isApplied();
    }
}
