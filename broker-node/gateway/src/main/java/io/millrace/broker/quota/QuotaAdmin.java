package io.millrace.broker.quota;

import com.google.common.collect.Comparators;
import com.google.common.collect.Sets;
import com.google.common.collect.Streams;
import io.millrace.broker.access.Caller;
import io.millrace.broker.access.Change;
import io.millrace.broker.access.Operation;
import io.millrace.broker.access.Resource;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.quota.QuotaEntity;
import io.millrace.broker.metadata.quota.QuotaKey;
import io.millrace.broker.metadata.quota.QuotaKind;
import io.millrace.broker.metadata.replica.MetadataShard;
import io.millrace.broker.name.Namespace;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.Set;
import java.util.StringJoiner;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Changes and lists quotas for callers. Thread safe; only changes block. */
public record QuotaAdmin(MetadataShard metadata, QuotaManager quotas) {
    private static final Logger LOG = LoggerFactory.getLogger(QuotaAdmin.class);

    /**
     * A quota with its use in the whole cluster.
     *
     * @param isInherited whether the limit is that of the default entity
     * @param used empty for the default entity, and for stored bytes that are not measured yet
     * @param throttled the fraction of the last seconds in which clients had to wait
     */
    public record Status(QuotaKey key, long limit, boolean isInherited, OptionalLong used, double throttled) {
        /** Returns how close the use is to the limit: 0 if the quota is unused, and at least 1 if it is reached. */
        double load() {
            return limit == 0 ? 1 : Math.max(throttled, (double) used.orElse(0) / limit);
        }
    }

    /** Sets limits of an entity, and removes those with an empty value. Requires an administrator. */
    public void alter(Caller caller, QuotaEntity entity, Map<QuotaKind, OptionalLong> limits, boolean validateOnly) {
        Change change = caller.administer(Operation.ALTER, Resource.administered(entity.resource()), false);
        Map<QuotaKey, OptionalLong> changes = new LinkedHashMap<>();
        StringJoiner detail = new StringJoiner(" ");
        limits.forEach((kind, limit) -> {
            changes.put(entity.key(kind), limit);
            detail.add(kind.word() + "=" + (limit.isPresent() ? Long.toString(limit.getAsLong()) : "unset"));
        });
        if (!validateOnly && !changes.isEmpty()) {
            change.with(detail.toString()).run(() -> metadata.changeQuotas(changes));
            metadata.changeLog(LOG)
                    .info("Changed the quotas of {} {}: {}", entity.type().word(), entity.name(), detail);
        } else if (metadata.image().changeQuotas(changes) instanceof ClusterImage.Outcome.Refused refused) {
            throw refused.fault().asException();
        }
    }

    /** Returns the quotas that the caller may see, sorted. An inherited one is listed if it is in use, or is the caller's own. */
    public List<Status> list(Caller caller) {
        ClusterImage image = metadata.image();
        if (image.quotas().isEmpty()) {
            return List.of();
        }
        Map<QuotaKey, RateUsage> rates = quotas.rates.clusterUsage();
        Set<QuotaEntity> own = Set.of(QuotaEntity.ofUser(caller.user()), QuotaEntity.of(caller.namespace()));
        boolean seesAll = caller.may(Operation.MONITOR, Resource.CLUSTER);
        Set<QuotaEntity> entities = new HashSet<>(own);
        image.namespaces().all().stream()
                .filter(namespace -> seesAll || caller.in(namespace).mayEnter())
                .forEach(namespace -> entities.add(QuotaEntity.of(namespace)));
        if (seesAll) {
            Sets.union(image.quotas().limits().keySet(), rates.keySet()).forEach(key -> entities.add(key.entity()));
        }
        return entities.stream()
                .flatMap(entity -> Arrays.stream(QuotaKind.values()).map(entity::key))
                .flatMap(key -> Stream.ofNullable(status(image, key, rates.getOrDefault(key, RateUsage.NONE))))
                .filter(one -> !one.isInherited()
                        || one.used().orElse(0) > 0
                        || one.throttled() > 0
                        || own.contains(one.key().entity()))
                .sorted(Comparator.comparing(Status::key, QuotaKey.ORDER))
                .toList();
    }

    /** Returns the quotas that are closest to their limits. Its time does not grow with the number of unused rates. */
    public List<Status> busiest(int count) {
        ClusterImage image = metadata.image();
        if (image.quotas().isEmpty()) {
            return List.of();
        }
        Map<QuotaKey, RateUsage> rates = quotas.rates.clusterUsage();
        Stream<QuotaKey> sizes = image.namespaces().all().stream()
                .map(QuotaEntity::of)
                .flatMap(entity -> Stream.of(entity.key(QuotaKind.STORED_BYTES), entity.key(QuotaKind.PARTITIONS)));
        Stream<QuotaKey> filling = image.quotas().limits().keySet().stream()
                .filter(key -> !key.entity().isDefault())
                .limit(count);
        return Streams.concat(rates.keySet().stream(), sizes, filling)
                .distinct()
                .flatMap(key -> Stream.ofNullable(status(image, key, rates.getOrDefault(key, RateUsage.NONE))))
                .filter(one -> one.used().isPresent() && (!one.isInherited() || one.load() > 0))
                .collect(Comparators.greatest(count, Comparator.comparingDouble(Status::load)));
    }

    private @Nullable Status status(ClusterImage image, QuotaKey key, RateUsage rate) {
        Long limit = image.quotas().limit(key);
        if (limit == null) {
            return null;
        }
        String name = key.entity().name();
        OptionalLong used = switch (key.kind()) {
            case BYTES_IN, BYTES_OUT -> OptionalLong.of(Math.round(rate.bytesPerSecond()));
            case STORED_BYTES -> quotas.stored.of(name);
            case PARTITIONS -> OptionalLong.of(image.topics().partitionsOf(new Namespace(name)));
        };
        return new Status(
                key,
                limit,
                !image.quotas().limits().containsKey(key),
                key.entity().isDefault() ? OptionalLong.empty() : used,
                rate.throttled());
    }
}
