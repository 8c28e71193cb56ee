package io.millrace.broker.metadata.restore;

import com.google.common.base.Ascii;
import com.google.protobuf.ByteString;
import io.millrace.broker.access.AccessImage;
import io.millrace.broker.access.DeletedUser;
import io.millrace.broker.access.Rule;
import io.millrace.broker.access.Token;
import io.millrace.broker.access.User;
import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.broker.metadata.exchange.NamespaceSet;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImage.NewTopic;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.image.Formats.Capability;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.PolicyChanges;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicChanges;
import io.millrace.broker.metadata.image.TopicSet;
import io.millrace.error.ErrorCode;
import io.millrace.internal.v1.RestoreRow;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;

/** The steps of a restore in a {@link ClusterImage}. Pure; changes are idempotent. */
public final class RestoreChanges {
    /** As the shard of a partition: the one with the fewest partitions. */
    public static final int ANY_SHARD = ShardEntry.METADATA_SHARD;

    private static final String RESOURCE = "backup";
    private static final int MAX_ERROR_LENGTH = 2_000;

    private RestoreChanges() {}

    /** Returns whether this is the id of the running restore. */
    public static boolean isRunning(ClusterImage image, ByteString id) {
        RestoreRow restore = image.backups().restore();
        return restore.getState() == RestoreRow.State.RUNNING && restore.getId().equals(id);
    }

    /** Stores the intent, gives its repositories numbers, and raises the producer ids to its floor. */
    public static Outcome begin(ClusterImage image, RestoreRow wanted, List<UUID> repositories) {
        RestoreRow last = image.backups().restore();
        if (last.getId().equals(wanted.getId())) {
            return new Outcome.Unchanged();
        }
        if (last.getState() == RestoreRow.State.RUNNING) {
            return Outcome.refused(
                    ErrorCode.INVALID_REQUEST, RESOURCE, "Another restore is running. Wait for it, or cancel it.");
        }
        if (!wanted.hasTopic() && image.topics().size() > 0) {
            return Outcome.refused(
                    ErrorCode.INVALID_REQUEST,
                    RESOURCE,
                    "A whole cluster can be restored only into a cluster without topics, but this one has "
                            + image.topics().size() + ". Delete them, or restore single topics with --topic.");
        }
        long floor = Math.max(last.getProducerIdFloor(), wanted.getProducerIdFloor());
        BackupState backups = image.backups()
                .restoring(withOwnObjects(image, wanted, repositories)
                        .setState(RestoreRow.State.RUNNING)
                        .setProducerIdFloor(floor)
                        .addAllEarlierSources(image.has(Capability.EARLIER_RESTORES) ? sources(last) : Set.of())
                        .addAllShards(image.shards().values().stream()
                                .filter(ShardEntry::isActiveData)
                                .map(ShardEntry::id)
                                .toList())
                        .build());
        for (UUID repository : repositories) {
            backups = backups.withRepository(repository);
        }
        return Outcome.changed(image.next()
                .backups(backups)
                .nextProducerId(Math.max(floor, image.nextProducerId()))
                .build());
    }

    /** Returns the repositories whose users, tokens and rules the cluster has received, up to and including a restore. */
    public static Set<ByteString> sources(RestoreRow last) {
        Set<ByteString> sources = new LinkedHashSet<>(last.getEarlierSourcesList());
        if (last.getState() == RestoreRow.State.DONE && !last.hasTopic()) {
            sources.add(last.getRepository());
        }
        return sources;
    }

    /** Records which objects the cluster's own garbage collection must keep. */
    private static RestoreRow.Builder withOwnObjects(ClusterImage image, RestoreRow wanted, List<UUID> repositories) {
        BackupState state = image.backups();
        UUID own = state.repository(state.current());
        RestoreRow.Builder restore = wanted.toBuilder();
        if (own == null || !image.has(Capability.RESTORED_OWN_OBJECTS)) {
            return restore;
        }
        if (repositories.contains(own)) {
            restore.setOwnObjects(
                    wanted.getRepository().equals(IdBytes.of(own)) ? wanted.getBackup() : state.lastNumber());
        }
        return restore.setEarlierOwnObjects(state.restoredAfter(state.oldestKept()));
    }

    /**
     * Creates topics in state CREATING: all or none. A queue whose name is in use is left out.
     *
     * @param topics their partitions have one link, whose shard may be {@link #ANY_SHARD}
     */
    public static Outcome addTopics(ClusterImage image, List<Topic> topics) {
        ClusterImage next = image;
        for (Topic topic : topics) {
            Outcome outcome = addTopic(next, topic);
            if (outcome instanceof Outcome.Refused) {
                return outcome;
            }
            if (outcome instanceof Outcome.Changed changed) {
                next = changed.image();
            }
        }
        return next.version() == image.version() ? new Outcome.Unchanged() : Outcome.changed(next);
    }

    private static Outcome addTopic(ClusterImage image, Topic wanted) {
        if (image.topic(wanted.id()) != null) {
            return new Outcome.Unchanged();
        }
        for (int id : wanted.shards()) {
            ShardEntry shard = image.shards().get(id);
            if (id != ANY_SHARD && (shard == null || !shard.isActiveData())) {
                return Outcome.refused(
                        ErrorCode.INVALID_REQUEST, wanted.resource(), "Shard " + id + " is being removed.");
            }
        }
        Map<String, QueueEntry> queues = new HashMap<>(wanted.queues());
        queues.keySet().removeIf(name -> image.queueTopic(wanted.namespace().qualify(name)) != null);
        NewTopic intent = new NewTopic(
                wanted.id(),
                wanted.namespace(),
                wanted.name(),
                wanted.partitions().size(),
                Math.min(wanted.replication(), image.replication()),
                wanted.placement(),
                wanted.config(),
                wanted.foreignConfig(),
                wanted.features(),
                null);
        Outcome outcome = TopicChanges.create(
                image,
                intent,
                created -> PolicyChanges.applied(
                        created.restoring()
                                .withPartitions(placed(wanted, created))
                                .withQueues(queues)
                                .withSplits(wanted.splits())
                                .withAffinity(wanted.affinity())
                                .withMode(wanted.mode()),
                        image.policies(wanted.namespace())));
        if (!(outcome instanceof Outcome.Changed changed)) {
            return outcome;
        }
        // A topic that is later created with this name must not have lower leader epochs.
        int epochBase = wanted.partitions().get(0).chain().get(0).epochBase();
        return Outcome.changed(changed.image()
                .next()
                .layout(image.layout().withEpochFloor(epochBase))
                .build());
    }

    private static List<Topic.Partition> placed(Topic wanted, Topic created) {
        List<Topic.Partition> all = new ArrayList<>();
        for (Topic.Partition partition : wanted.partitions()) {
            int shard = partition.shard() == ANY_SHARD
                    ? created.partitions().get(all.size()).shard()
                    : partition.shard();
            Topic.Link link = new Topic.Link(shard, 0, partition.chain().get(0).epochBase());
            all.add(new Topic.Partition(partition.keys(), List.of(), List.of(link)));
        }
        return all;
    }

    public static Outcome setNamespaces(ClusterImage image, NamespaceSet namespaces) {
        return Outcome.changed(image.next().namespaces(namespaces).build());
    }

    /** Adds users, tokens and rules. A user that the cluster has stays as it is. */
    public static Outcome addAccess(ClusterImage image, AccessImage added) {
        AccessImage known = image.access();
        Map<String, User> users = new HashMap<>(added.users());
        users.keySet().removeAll(known.deleted().keySet());
        users.putAll(known.users());
        Map<String, DeletedUser> deleted = new HashMap<>(added.deleted());
        deleted.keySet().removeAll(users.keySet());
        deleted.putAll(known.deleted());
        Map<String, Token> tokens = new HashMap<>(added.tokens());
        tokens.putAll(known.tokens());
        SortedSet<Rule> rules = new TreeSet<>(known.storedRules());
        rules.addAll(added.storedRules());
        return Outcome.changed(image.next()
                .access(new AccessImage(users, deleted, tokens, rules))
                .build());
    }

    public static Outcome report(ClusterImage image, long restoredPartitions, String error) {
        RestoreRow next = reported(image, restoredPartitions, error).build();
        return next.equals(image.backups().restore())
                ? new Outcome.Unchanged()
                : Outcome.changed(
                        image.next().backups(image.backups().withRestore(next)).build());
    }

    /** Makes all restored topics LIVE at once. After an error it deletes them. */
    public static Outcome end(ClusterImage image, long restoredPartitions, String error) {
        TopicSet topics = image.topics();
        for (Topic topic : image.topics().all()) {
            if (topic.isRestoring()) {
                topics = topics.with(error.isEmpty() ? topic.restored() : topic.withState(Topic.State.DELETING));
            }
        }
        RestoreRow ended = reported(image, restoredPartitions, error)
                .setState(error.isEmpty() ? RestoreRow.State.DONE : RestoreRow.State.FAILED)
                .setEndedAfter(image.backups().lastNumber())
                .build();
        return Outcome.changed(image.next()
                .topics(topics)
                .backups(image.backups().withRestore(ended))
                .build());
    }

    /** The progress does not fall when a step is repeated. */
    private static RestoreRow.Builder reported(ClusterImage image, long restoredPartitions, String error) {
        RestoreRow restore = image.backups().restore();
        return restore.toBuilder()
                .setRestoredPartitions(Math.max(restore.getRestoredPartitions(), restoredPartitions))
                .setError(Ascii.truncate(error, MAX_ERROR_LENGTH, "..."));
    }
}
