package io.millrace.objects.s3;

import io.millrace.objects.store.DeletedObjects;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import software.amazon.awssdk.services.s3.S3Client;
import software.amazon.awssdk.services.s3.model.DefaultRetention;
import software.amazon.awssdk.services.s3.model.ExpirationStatus;
import software.amazon.awssdk.services.s3.model.LifecycleExpiration;
import software.amazon.awssdk.services.s3.model.LifecycleRule;
import software.amazon.awssdk.services.s3.model.LifecycleRuleFilter;
import software.amazon.awssdk.services.s3.model.ObjectLockConfiguration;
import software.amazon.awssdk.services.s3.model.ObjectLockRule;
import software.amazon.awssdk.services.s3.model.S3Exception;
import software.amazon.awssdk.services.s3.model.Transition;
import software.amazon.awssdk.services.s3.model.TransitionStorageClass;

/** The settings of a bucket that endanger backups or erasures. Immutable. */
final class BucketRules {
    private static final Set<TransitionStorageClass> ARCHIVES =
            Set.of(TransitionStorageClass.GLACIER, TransitionStorageClass.DEEP_ARCHIVE);
    private static final Set<TransitionStorageClass> READABLE = Set.of(
            TransitionStorageClass.STANDARD_IA,
            TransitionStorageClass.ONEZONE_IA,
            TransitionStorageClass.INTELLIGENT_TIERING,
            TransitionStorageClass.GLACIER_IR);

    /** The error codes for a setting that is absent, and for one that the server does not have. */
    private static final Set<String> ABSENT = Set.of(
            "NoSuchLifecycleConfiguration",
            "NoSuchObjectLockConfiguration",
            "ObjectLockConfigurationNotFound",
            "ObjectLockConfigurationNotFoundError",
            "NotImplemented",
            "NotSupported",
            "UnsupportedOperation");

    private final String bucket;
    private final String prefix;
    private final List<String> unchecked = new ArrayList<>();
    private final boolean hasVersions;

    /** The lifecycle rules that are not disabled, and that may apply to objects below the prefix. */
    private final List<LifecycleRule> rules;

    /** The lock that every new object gets; null: there is none. */
    private final @Nullable DefaultRetention lock;

    /** Reads the settings. Blocks, and throws the SDK's exceptions. */
    BucketRules(S3Client s3, String bucket, String prefix) {
        this.bucket = bucket;
        this.prefix = prefix;
        this.hasVersions = read(
                        "versioning", "s3:GetBucketVersioning", () -> s3.getBucketVersioning(of -> of.bucket(bucket)))
                .filter(versioning -> versioning.status() != null)
                .isPresent();
        this.rules = read(
                        "lifecycle rules",
                        "s3:GetLifecycleConfiguration",
                        () -> s3.getBucketLifecycleConfiguration(of -> of.bucket(bucket)))
                .stream()
                .flatMap(lifecycle -> lifecycle.rules().stream())
                .filter(rule -> rule.status() != ExpirationStatus.DISABLED)
                .filter(rule -> prefixOf(rule).startsWith(prefix) || prefix.startsWith(prefixOf(rule)))
                .toList();
        this.lock = hasVersions ? readLock(s3) : null; // Object Lock requires versioning.
    }

    private @Nullable DefaultRetention readLock(S3Client s3) {
        return read(
                        "Object Lock",
                        "s3:GetBucketObjectLockConfiguration",
                        () -> s3.getObjectLockConfiguration(of -> of.bucket(bucket)))
                .map(response -> response.objectLockConfiguration())
                .map(ObjectLockConfiguration::rule)
                .map(ObjectLockRule::defaultRetention)
                .orElse(null);
    }

    /** Notes a failure, unless it means that the setting is absent, or that the server lacks the feature. */
    private <T> Optional<T> read(String setting, String permission, Supplier<T> request) {
        try {
            return Optional.of(request.get());
        } catch (S3Exception e) {
            String failure = "Cannot check the " + setting + " of bucket " + bucket + ": ";
            String code = Refusals.code(e);
            if (e.statusCode() == 405 || e.statusCode() == 501 || ABSENT.contains(code)) {
                return Optional.empty();
            }
            unchecked.add(failure
                    + (e.statusCode() == 401 || e.statusCode() == 403
                            ? "access is denied. Grant " + permission + ", or check by hand"
                            : "the server answered with " + code + ". Try again, or check by hand"));
            return Optional.empty();
        }
    }

    List<String> warnings() {
        List<String> warnings = new ArrayList<>(unchecked);
        if (keepsVersions()) {
            warnings.add("Bucket " + bucket + " has versioning, so it keeps deleted objects, with erased records."
                    + " Use a bucket without versioning, or let noncurrent versions expire");
        }
        if (lock != null) {
            warnings.add(
                    "Bucket " + bucket + " has an Object Lock of " + period(lock) + ", so it keeps deleted objects,"
                            + " with erased records. If erasures must take effect earlier, use a bucket without a default retention");
        }
        if (rules.stream().anyMatch(BucketRules::removesObjects)) {
            warnings.add("Bucket " + bucket + " has a lifecycle rule that deletes or archives objects of the backup,"
                    + " which can lose offloaded records. Remove the rule: the cluster deletes unused objects itself");
        }
        if (!rules.stream().allMatch(BucketRules::isUnderstood)) {
            warnings.add(
                    "Bucket " + bucket + " has a lifecycle rule that Millrace does not understand. Check by hand that"
                            + " it neither deletes nor archives objects of the backup, which can lose offloaded records");
        }
        return warnings;
    }

    DeletedObjects deletedObjects() {
        List<String> keptBy = new ArrayList<>();
        if (keepsVersions()) {
            keptBy.add("the versioning of bucket " + bucket + ", whose noncurrent versions may never expire");
        }
        if (lock != null && lockDays() == 0) {
            keptBy.add("the Object Lock of bucket " + bucket + ", which keeps each object for " + period(lock));
        }
        unchecked.forEach(failure -> keptBy.add("an unknown setting. " + failure));
        return new DeletedObjects(
                Duration.ofDays(Math.max(lockDays(), hasVersions ? versionDays().orElse(0) : 0)), keptBy);
    }

    /** Returns the longest time for which the lock keeps an object; 0: there is no lock, or its period is unknown. */
    private long lockDays() {
        if (lock == null) {
            return 0;
        }
        return lock.years() != null ? 366L * lock.years() : Objects.requireNonNullElse(lock.days(), 0);
    }

    private boolean keepsVersions() {
        return hasVersions && versionDays().isEmpty();
    }

    /** Returns the days after which every noncurrent version expires. */
    private Optional<Integer> versionDays() {
        return rules.stream()
                .filter(rule -> rule.status() == ExpirationStatus.ENABLED && expiresAllOldVersions(rule))
                .map(rule -> rule.noncurrentVersionExpiration().noncurrentDays())
                .filter(Objects::nonNull)
                .min(Comparator.naturalOrder());
    }

    private static String period(DefaultRetention lock) {
        if (lock.years() != null) {
            return lock.years() + " year(s)";
        }
        return lock.days() != null ? lock.days() + " day(s)" : "an unknown period";
    }

    private static boolean removesObjects(LifecycleRule rule) {
        return expiresObjects(rule.expiration())
                || rule.transitions().stream().anyMatch(transition -> isTo(ARCHIVES, transition));
    }

    private static boolean expiresObjects(@Nullable LifecycleExpiration expiration) {
        return expiration != null && (expiration.days() != null || expiration.date() != null);
    }

    private static boolean isTo(Set<TransitionStorageClass> classes, Transition transition) {
        return transition.storageClass() != null && classes.contains(transition.storageClass());
    }

    /** The SDK ignores the elements of other vendors, so their rules seem to lack a status or an action. */
    private static boolean isUnderstood(LifecycleRule rule) {
        LifecycleExpiration expiration = rule.expiration();
        boolean hasAction = expiration != null
                || rule.hasTransitions()
                || rule.noncurrentVersionExpiration() != null
                || rule.hasNoncurrentVersionTransitions()
                || rule.abortIncompleteMultipartUpload() != null;
        return rule.status() == ExpirationStatus.ENABLED
                && hasAction
                && (expiration == null || expiresObjects(expiration) || expiration.expiredObjectDeleteMarker() != null)
                && rule.transitions().stream().allMatch(one -> isTo(ARCHIVES, one) || isTo(READABLE, one));
    }

    /** An object is written once, so a rule that retains its newest noncurrent versions never deletes it. */
    private boolean expiresAllOldVersions(LifecycleRule rule) {
        LifecycleRuleFilter filter = rule.filter();
        boolean filtersOnlyByPrefix = filter == null
                || filter.equals(
                        LifecycleRuleFilter.builder().prefix(filter.prefix()).build());
        return filtersOnlyByPrefix
                && prefix.startsWith(prefixOf(rule))
                && rule.noncurrentVersionExpiration() != null
                && rule.noncurrentVersionExpiration().newerNoncurrentVersions() == null;
    }

    @SuppressWarnings("deprecation") // Rules of the older form have their prefix outside the filter.
    private static String prefixOf(LifecycleRule rule) {
        LifecycleRuleFilter filter = rule.filter();
        if (filter == null) {
            return Objects.requireNonNullElse(rule.prefix(), "");
        }
        return Objects.requireNonNullElse(
                filter.and() == null ? filter.prefix() : filter.and().prefix(), "");
    }
}
