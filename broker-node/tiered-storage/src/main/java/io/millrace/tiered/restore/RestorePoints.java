package io.millrace.tiered.restore;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.error.FaultException;
import io.millrace.objects.format.ManifestId;
import io.millrace.objects.format.Repository;
import io.millrace.objects.store.ObjectStoreException;
import io.millrace.protocol.Faults;
import io.millrace.text.Quote;
import io.millrace.tiered.repository.Repositories;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/** Finds the restore point that a request means. Methods block on the object store. */
record RestorePoints(Repositories repositories) {

    /** @throws FaultException INVALID_REQUEST if there is none, or if several repositories have one */
    RestorePoint choose(RestoreRequest request) {
        if (!request.repository().isEmpty()) {
            return require(
                    Repository.find(repositories.store(), request.repository())
                            .orElseThrow(() -> invalid("There is no repository " + Quote.of(request.repository())
                                    + " under object-store.url. To list them, run: millrace backup list")),
                    request.at());
        }
        if (request.topic() != null && meansOwn(request)) {
            return require(repositories.current(), request.at());
        }
        // A new cluster soon has restore points of its own, which are empty.
        List<RestorePoint> found = new ArrayList<>();
        for (Repository repository : Repository.all(repositories.store())) {
            newest(repository, request.at())
                    .map(id -> read(repository, id))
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
        return repositories
                .findCurrent()
                .filter(own -> request.repository().isEmpty()
                        ? own.manifests(0).findAny().isPresent()
                        : request.repository().equals(own.id()))
                .isPresent();
    }

    /** @throws FaultException INVALID_REQUEST if the repository has no restore point at or before the time */
    static RestorePoint require(Repository repository, @Nullable Instant at) {
        return read(repository, requireId(repository, at));
    }

    static ManifestId requireId(Repository repository, @Nullable Instant at) {
        return newest(repository, at)
                .orElseThrow(() -> invalid("Repository " + repository.id() + " has no restore point" + by(at) + "."
                        + repository
                                .manifests(0)
                                .findFirst()
                                .map(first ->
                                        " Its oldest one is from " + Instant.ofEpochMilli(first.timeMillis()) + ".")
                                .orElse("")));
    }

    private static Optional<ManifestId> newest(Repository repository, @Nullable Instant at) {
        return repository
                .manifests(0)
                .filter(id ->
                        at == null || !Instant.ofEpochMilli(id.timeMillis()).isAfter(at))
                .reduce((earlier, later) -> later);
    }

    /** Returns a warning if another cluster began a backup after its newest restore point, since that manifest may be lost. */
    Optional<String> unfinishedAfter(RestorePoint newest) {
        if (repositories.isCurrent(newest.repository())) {
            return Optional.empty();
        }
        return newest.repository()
                .snapshotParts()
                .map(part -> part.id().number())
                .filter(number -> number > newest.manifest().id().number())
                .max(Comparator.naturalOrder())
                .map(
                        number -> "The changes up to backup " + number
                                + " are not restored, because it has no manifest. It did not finish, or the object is missing.");
    }

    /** @param ownImage this cluster's metadata, which may be newer than its newest restore point */
    LaterErasures erasuresAfter(RestorePoint point, ClusterImage ownImage) {
        return repositories.isCurrent(point.repository())
                ? LaterErasures.own(point, ownImage)
                : LaterErasures.read(point, ownImage);
    }

    private static RestorePoint read(Repository repository, ManifestId id) {
        try {
            return RestorePoint.read(repository, id);
        } catch (ObjectStoreException e) {
            if (!e.isLoss()) {
                throw e;
            }
            throw new ObjectStoreException(
                    e.kind(),
                    e.getMessage() + ". Choose an earlier restore point with --at "
                            + Instant.ofEpochMilli(id.timeMillis() - 1) + ", or another repository with --from",
                    e);
        }
    }

    private static String by(@Nullable Instant at) {
        return at == null ? "" : " at or before " + at;
    }

    private static FaultException invalid(String message) {
        return Faults.invalid("backup", message);
    }
}
