package io.millrace.tiered.backup;

import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.broker.ops.NewProblems;
import io.millrace.error.FaultException;
import io.millrace.internal.v1.BackupCommand;
import io.millrace.internal.v1.BackupRow;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.tiered.read.ClusterOffloads;
import io.millrace.tiered.repository.Repositories;
import java.util.List;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps this broker's {@code object-store.url} in the metadata, so that nothing is offloaded that some broker could not
 * read. A new broker registers its URL before it joins, or backups would pause in between. Thread safe; calls block.
 */
public final class StoreRegistration {
    private static final Logger LOG = LoggerFactory.getLogger(StoreRegistration.class);

    private final int broker;
    private final MetadataShard metadata;
    private final @Nullable Repositories repositories;
    private final NewProblems problems = new NewProblems();

    /** The number of the last repository that this broker could read. */
    private volatile int readable;
    /** The last state in which this broker was found to need no object store. */
    private BackupState withoutNeed = BackupState.NONE;

    /** @param repositories null: the broker has no object store */
    public StoreRegistration(int broker, MetadataShard metadata, @Nullable Repositories repositories) {
        this.broker = broker;
        this.metadata = metadata;
        this.repositories = repositories;
    }

    /** Registers the URL, or its absence, unless the metadata has it. A failure is left to the next call. */
    public void register() {
        try {
            registerOrFail();
        } catch (FaultException e) {
            LOG.debug("Failed to register object-store.url; will retry: {}", e.getMessage());
        }
    }

    /** As {@link #register}, but throws the faults of {@link MetadataShard}. */
    public void registerOrFail() {
        ClusterImage image = metadata.image();
        String url = repositories == null ? "" : repositories.url();
        if (!url.equals(image.backups().urls().getOrDefault(broker, ""))) {
            var _ = metadata.changeBackups(BackupCommand.newBuilder()
                    .setRegisterUrl(
                            BackupRow.StoreUrl.newBuilder().setBroker(broker).setUrl(url)));
        }
    }

    /** Logs why this broker cannot read the cluster's repository, until it has read it once. Used by one thread. */
    public void probe(ClusterOffloads offloads) {
        BackupState state = metadata.image().backups();
        String problem = "";
        if (repositories == null && !state.equals(withoutNeed)) {
            problem = offloads.needForStore(offloads.status());
            withoutNeed = problem.isEmpty() ? state : withoutNeed;
        } else if (repositories != null && state.current() != readable) {
            try {
                var _ = repositories.get(state.current()).clusterId();
                readable = state.current();
            } catch (ObjectStoreException e) {
                problem = String.valueOf(e.getMessage());
            }
        }
        problems.of(problem.isEmpty() ? List.of() : List.of(problem))
                .forEach(text -> LOG.warn("Cannot read the cluster's repository: {}", text));
    }
}
