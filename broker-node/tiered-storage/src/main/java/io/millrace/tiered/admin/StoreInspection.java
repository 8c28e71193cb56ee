package io.millrace.tiered.admin;

import io.millrace.error.ErrorCode;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.ObjectStore;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.objects.store.ObjectStoreException.Kind;
import io.millrace.protocol.Faults;
import io.millrace.text.Quote;
import io.millrace.tiered.repository.Repositories;
import io.millrace.v1.ListRepositoriesResponse;
import io.millrace.v1.ListRestorePointsResponse;
import io.millrace.v1.RepositoryInfo;
import io.millrace.v1.RestorePoint;
import io.millrace.v1.TestObjectStoreResponse;
import java.util.List;
import java.util.function.Supplier;

/** Lists and tests this broker's object store. Thread safe; calls block. The caller checks the permissions. */
public record StoreInspection(Repositories repositories) {
    /** Returns all repositories, including those of other clusters. */
    public ListRepositoriesResponse list() {
        List<RepositoryInfo> all = request(() -> Repository.all(repositories.store()).stream()
                .map(this::describe)
                .toList());
        return ListRepositoriesResponse.newBuilder().addAllRepositories(all).build();
    }

    private RepositoryInfo describe(Repository repository) {
        RepositoryInfo.Builder info =
                RepositoryInfo.newBuilder().setId(repository.id()).setCurrent(repositories.isCurrent(repository));
        repository.manifests(0).map(BackupMessages::point).forEachOrdered(point -> {
            if (!info.hasOldest()) {
                info.setOldest(point);
            }
            info.setNewest(point).setRestorePoints(info.getRestorePoints() + 1);
        });
        try {
            info.setCluster(repository.clusterId());
        } catch (ObjectStoreException e) {
            info.setError(String.valueOf(e.getMessage()));
        }
        return info.build();
    }

    /** Returns a page of the restore points of a repository, from a number on. */
    public ListRestorePointsResponse restorePoints(String id, long fromNumber) {
        List<RestorePoint> points = request(() -> Repository.find(repositories.store(), id)
                .orElseThrow(() -> Faults.invalid(
                        Repositories.RESOURCE,
                        "There is no repository " + Quote.of(id) + " in " + repositories.url()
                                + ". See: millrace backup list"))
                .manifests(fromNumber)
                .limit(ObjectStore.PAGE_SIZE)
                .map(BackupMessages::point)
                .toList());
        long next = points.size() < ObjectStore.PAGE_SIZE
                ? 0
                : points.get(points.size() - 1).getNumber() + 1;
        return ListRestorePointsResponse.newBuilder()
                .addAllRestorePoints(points)
                .setNextNumber(next)
                .build();
    }

    /** Lists the store. If the cluster has a repository, also reads it, and writes and deletes an object there. */
    public TestObjectStoreResponse test() {
        try {
            var _ = repositories.store().folders();
            repositories.findCurrent().ifPresent(Repository::probe);
            return TestObjectStoreResponse.newBuilder()
                    .addAllWarnings(repositories.store().warnings())
                    .build();
        } catch (ObjectStoreException e) {
            return TestObjectStoreResponse.newBuilder()
                    .setError(String.valueOf(e.getMessage()))
                    .build();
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
