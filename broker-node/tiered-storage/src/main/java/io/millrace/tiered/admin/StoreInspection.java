package io.millrace.tiered.admin;

import io.millrace.common.Faults;
import io.millrace.error.ErrorCode;
import io.millrace.objects.format.ManifestId;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.objects.store.ObjectStoreException.Kind;
import io.millrace.text.Quote;
import io.millrace.tiered.repository.Repositories;
import java.util.Iterator;
import java.util.List;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/** Lists and tests this broker's object store. Thread safe; calls block. The caller checks the permissions. */
public record StoreInspection(Repositories repositories) {
    /**
     * A repository in the store.
     *
     * @param isCurrent whether this cluster writes to it
     * @param error why it cannot be read; empty: it can
     */
    public record Summary(
            String id,
            String cluster,
            boolean isCurrent,
            long restorePoints,
            @Nullable ManifestId oldest,
            @Nullable ManifestId newest,
            String error) {}

    /** @param error why this broker cannot use the store; empty: it can */
    public record Test(String error, List<String> warnings) {}

    /** Returns all repositories, including those of other clusters. */
    public List<Summary> list() {
        return request(() ->
                Repository.all(repositories.store()).stream().map(this::summary).toList());
    }

    private Summary summary(Repository repository) {
        boolean isCurrent = repositories.isCurrent(repository);
        long count = 0;
        ManifestId oldest = null;
        ManifestId newest = null;
        for (Iterator<ManifestId> points = repository.manifests(0).iterator(); points.hasNext(); count++) {
            newest = points.next();
            oldest = oldest == null ? newest : oldest;
        }
        try {
            return new Summary(repository.id(), repository.clusterId(), isCurrent, count, oldest, newest, "");
        } catch (ObjectStoreException e) {
            return new Summary(repository.id(), "", isCurrent, count, oldest, newest, String.valueOf(e.getMessage()));
        }
    }

    /** Returns the first restore points of a repository, from a number on. */
    public List<ManifestId> restorePoints(String id, long fromNumber, int limit) {
        return request(() -> Repository.find(repositories.store(), id)
                .orElseThrow(() -> Faults.invalid(
                        Repositories.RESOURCE,
                        "There is no repository " + Quote.of(id) + " in " + repositories.url()
                                + ". See: millrace backup list"))
                .manifests(fromNumber)
                .limit(limit)
                .toList());
    }

    /** Lists the store. If the cluster has a repository, also reads it, and writes and deletes an object there. */
    public Test test() {
        try {
            var unused = repositories.store().folders();
            repositories.findCurrent().ifPresent(Repository::probe);
            return new Test("", repositories.store().warnings());
        } catch (ObjectStoreException e) {
            return new Test(String.valueOf(e.getMessage()), List.of());
        }
    }

    /** Wrong settings are not retriable here: the administrator should see them at once. */
    private static <T> T request(Supplier<T> work) {
        try {
            return work.get();
        } catch (ObjectStoreException e) {
            throw e.kind() == Kind.DENIED || e.kind() == Kind.NO_STORE
                    ? Faults.failed(ErrorCode.INVALID_CONFIG, Repositories.RESOURCE, String.valueOf(e.getMessage()), e)
                    : e.asFault();
        }
    }
}
