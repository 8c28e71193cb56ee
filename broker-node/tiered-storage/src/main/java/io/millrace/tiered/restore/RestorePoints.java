package io.millrace.tiered.restore;

import io.millrace.broker.metadata.backup.ErasedTopics;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.common.Faults;
import io.millrace.error.FaultException;
import io.millrace.objects.format.ManifestId;
import io.millrace.objects.format.Repository;
import io.millrace.text.Quote;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Finds the restore point that a request means. Methods block on the object store.
 *
 * @param own the repository to which this cluster writes
 */
record RestorePoints(Repository own) {

    /** @throws FaultException INVALID_REQUEST if there is none, or if several repositories have one */
    RestorePoint choose(RestoreRequest request) {
        List<Repository> all = Repository.all(own.store());
        if (!request.repository().isEmpty()) {
            return require(
                    all.stream()
                            .filter(one -> one.id().equals(request.repository()))
                            .findAny()
                            .orElseThrow(() -> invalid("There is no repository " + Quote.of(request.repository())
                                    + " under object-store.url. To list them, run: millrace backup list")),
                    request.at());
        }
        if (request.topic() != null && meansOwn(request)) {
            return require(own, request.at());
        }
        // A new cluster soon has restore points of its own, which are empty.
        List<RestorePoint> found = new ArrayList<>();
        for (Repository repository : all) {
            newest(repository, request.at())
                    .map(id -> RestorePoint.read(repository, id))
                    .filter(point -> point.image().topics().size() > 0)
                    .ifPresent(found::add);
        }
        if (found.isEmpty()) {
            throw invalid("No repository under object-store.url has a restore point with topics" + by(request.at())
                    + ". To list the restore points, run: millrace backup list");
        }
        if (found.size() > 1) {
            throw invalid("Several repositories have restore points: "
                    + found.stream().map(point -> point.repository().id()).collect(Collectors.joining(", "))
                    + ". Choose one with --from. To compare them, run: millrace backup list");
        }
        return found.get(0);
    }

    /** Whether a request names this cluster's repository, or names none while that one has restore points. */
    boolean meansOwn(RestoreRequest request) {
        return request.repository().isEmpty()
                ? own.manifests(0).findAny().isPresent()
                : request.repository().equals(own.id());
    }

    /** @throws FaultException INVALID_REQUEST if the repository has no restore point at or before the time */
    static RestorePoint require(Repository repository, @Nullable Instant at) {
        ManifestId id = newest(repository, at)
                .orElseThrow(() -> invalid("Repository " + repository.id() + " has no restore point" + by(at) + "."
                        + repository
                                .manifests(0)
                                .findFirst()
                                .map(first ->
                                        " Its oldest one is from " + Instant.ofEpochMilli(first.timeMillis()) + ".")
                                .orElse("")));
        return RestorePoint.read(repository, id);
    }

    private static Optional<ManifestId> newest(Repository repository, @Nullable Instant at) {
        return repository
                .manifests(0)
                .filter(id ->
                        at == null || !Instant.ofEpochMilli(id.timeMillis()).isAfter(at))
                .reduce((earlier, later) -> later);
    }

    /**
     * Returns the topics from which records were erased after a restore point.
     *
     * @param ownErasures of this cluster, which may be newer than its newest restore point
     */
    List<Topic> erasedSince(RestorePoint point, List<Topic> topics, ErasedTopics ownErasures) {
        long number = point.manifest().id().number();
        ErasedTopics erasures = point.repository().id().equals(own.id())
                ? ownErasures
                : point.repository()
                        .manifests(number + 1)
                        .reduce((earlier, later) -> later)
                        .map(id -> RestorePoint.read(point.repository(), id)
                                .image()
                                .backups()
                                .erasures())
                        .orElse(ErasedTopics.NONE);
        return topics.stream()
                .filter(topic -> {
                    ErasedTopics.Erasure erasure = erasures.of(topic.id());
                    return erasure != null && erasure.backup() >= number;
                })
                .toList();
    }

    private static String by(@Nullable Instant at) {
        return at == null ? "" : " at or before " + at;
    }

    private static FaultException invalid(String message) {
        return Faults.invalid("backup", message);
    }
}
