package io.millrace.broker.metadata.image;

import com.google.common.collect.Maps;
import io.millrace.broker.name.Namespace;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.internal.v1.RestoreRow;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * The rules for the topic in which the schema registry stores the schemas of a namespace. While the built-in registry owns
 * it, nothing else may add or remove its records. Pure.
 */
public final class SchemasTopic {
    public static final String NAME = "_schemas";

    /** The value of {@code schemas.owner} for the built-in registry. */
    static final String OWNER = "millrace";

    static final String NO_OWNER = "none";

    private static final String COMPACT = "compact";

    /** The settings with which the registry creates or adopts the topic. It must stay readable without the object store. */
    public static final Map<String, String> SETTINGS = Map.of(
            TopicSetting.SCHEMAS_OWNER.key(), OWNER,
            TopicSetting.CLEANUP_POLICY.key(), COMPACT,
            TopicSetting.OFFLOAD.key(), "off");

    /** The stored epoch of a topic in which the built-in registry has not assigned, imported or adopted an ID. */
    public static final long NO_EPOCH = -1;

    private static final List<TopicSetting> FIXED = List.of(
            TopicSetting.CLEANUP_POLICY,
            TopicSetting.DELETE_RETENTION,
            TopicSetting.RETENTION_BYTES,
            TopicSetting.RETENTION_MILLIS);

    private SchemasTopic() {}

    /** Returns whether the built-in registry owns a topic. The owner of a mirror takes effect with its promotion. */
    public static boolean isOwned(Topic topic) {
        return topic.name().equals(NAME)
                && hasOwner(topic.config())
                && !topic.mode().isMirrored();
    }

    private static boolean hasOwner(Map<String, String> config) {
        return TopicSetting.SCHEMAS_OWNER.text(config).equals(OWNER);
    }

    /**
     * Throws READ_ONLY_TOPIC if the registry owns the topic.
     *
     * @param action follows "Cannot" in the message
     */
    public static void requireUnowned(Topic topic, String action) {
        if (isOwned(topic)) {
            throw refusal(action).asException();
        }
    }

    static Fault refusal(String action) {
        return Fault.of(
                ErrorCode.READ_ONLY_TOPIC,
                Topic.resource(NAME),
                "Cannot " + action + ": the schema registry owns " + NAME + ", and records become unreadable if their"
                        + " schemas are lost. To remove this protection and make the registry read-only, run:"
                        + " millrace topic alter _schemas --set schemas.owner=none");
    }

    /** Returns why a topic cannot have the owner in its settings, or null if it can. */
    static @Nullable Fault ownerFault(String name, int partitions, Map<String, String> config) {
        if (!hasOwner(config)) {
            return null;
        }
        String policy = TopicSetting.CLEANUP_POLICY.text(config);
        if (!name.equals(NAME)) {
            return invalidOwner(
                    name, "applies only to the topic " + NAME + ". To check records, set schema.validation=id");
        }
        if (partitions != 1) {
            return invalidOwner(name, "requires one partition, but the topic has " + partitions);
        }
        return policy.equals(COMPACT)
                ? null
                : invalidOwner(name, "requires cleanup.policy=compact, but it is " + policy);
    }

    private static Fault invalidOwner(String name, String reason) {
        return Fault.of(ErrorCode.INVALID_CONFIG, Topic.resource(name), "schemas.owner=millrace " + reason + ".");
    }

    /**
     * Returns why a topic cannot get these settings, or null if it can. Only an explicit value removes the owner, because
     * tools that replace all settings omit those that they do not know.
     */
    static @Nullable Fault changeFault(Topic topic, Map<String, String> next) {
        if (isOwned(topic) && !next.containsKey(TopicSetting.SCHEMAS_OWNER.key())) {
            return refusal("reset schemas.owner");
        }
        if (isOwned(topic) && hasOwner(next)) {
            for (TopicSetting setting : FIXED) {
                if (!Objects.equals(topic.config().get(setting.key()), next.get(setting.key()))) {
                    return refusal("change " + setting.key());
                }
            }
        }
        return ownerFault(topic.name(), topic.partitions().size(), next);
    }

    /** Returns the settings for a mirror or a restored copy with this name. Under another name it has no owner. */
    public static Map<String, String> settingsOfCopy(String name, Map<String, String> config) {
        return name.equals(NAME)
                ? config
                : Maps.filterKeys(config, key -> !key.equals(TopicSetting.SCHEMAS_OWNER.key()));
    }

    /**
     * Returns whether records that assigned IDs may have been lost. A recovery, a restore and a promotion each raise the
     * leader epoch by at least {@link RecoveryChanges#TERM_GAP}. Four reassignments do so too, which only wastes IDs.
     * Without a stored epoch, any restore, recovery or failover counts, because the first registration may be lost.
     *
     * @param storedEpoch the leader epoch in which the last ID was assigned, or {@link #NO_EPOCH}
     * @param epoch the present leader epoch
     */
    public static boolean mayHaveLostIds(ClusterImage image, Topic topic, long storedEpoch, long epoch) {
        if (storedEpoch != NO_EPOCH) {
            return Math.abs(epoch - storedEpoch) >= RecoveryChanges.TERM_GAP;
        }
        // The base of the epoch also rises with moves and promotions that lose nothing, so only the term counts here.
        long term = epoch - topic.partitions().get(0).epochBase();
        return topic.mode().isFailover()
                || image.backups().restore().getState() != RestoreRow.State.NONE
                || term >= RecoveryChanges.TERM_GAP
                || image.version() >= RecoveryChanges.VERSION_GAP
                || (topic.mirror() == null && hasFailedOver(image, topic.namespace()));
    }

    private static boolean hasFailedOver(ClusterImage image, Namespace namespace) {
        return image.topics().all().stream()
                .anyMatch(topic ->
                        topic.namespace().equals(namespace) && topic.mode().isFailover());
    }
}
