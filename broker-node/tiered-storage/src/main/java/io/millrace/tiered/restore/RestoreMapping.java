package io.millrace.tiered.restore;

import com.google.common.hash.Hashing;
import com.google.protobuf.ByteString;
import io.millrace.backup.v1.SnapshotEntry;
import io.millrace.broker.access.AccessImage;
import io.millrace.broker.access.Token;
import io.millrace.broker.metadata.exchange.BindingEntry;
import io.millrace.broker.metadata.exchange.ExchangeEntry;
import io.millrace.broker.metadata.exchange.ExchangeSet;
import io.millrace.broker.metadata.exchange.NamespaceSet;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.IdBytes;
import io.millrace.broker.metadata.image.QueueEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.layout.Affinity;
import io.millrace.broker.metadata.layout.Balance;
import io.millrace.broker.metadata.restore.RestoreChanges;
import io.millrace.broker.metadata.topic.TopicConfigs;
import io.millrace.broker.name.Namespace;
import io.millrace.broker.name.QualifiedName;
import io.millrace.internal.v1.RestoreRow;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.TreeSet;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * Selects what a restore takes from the source's metadata, and gives it the names, ids and shards of this cluster. Pure,
 * so every leader that continues the restore gets the same results.
 */
record RestoreMapping(ClusterImage source, RestoreRow restore, RestoredRetention retention) {
    /** Creates the mapping of a verification, which creates no topic. */
    RestoreMapping(ClusterImage source, RestoreRow restore) {
        this(source, restore, RestoredRetention.UNCHANGED);
    }

    static RestoreMapping of(RestorePoint point, RestoreRow restore, TopicConfigs own) {
        return new RestoreMapping(
                point.image(),
                restore,
                new RestoredRetention(
                        point.manifest().defaults(), own.defaults().retention()));
    }

    /** Returns the source's topics that are restored, by name. */
    List<Topic> topics() {
        return source.topics().all().stream()
                .filter(this::isRestored)
                .sorted(Comparator.comparing(topic -> topic.qualifiedName().key()))
                .toList();
    }

    /** Returns a topic of the source; null: it is not restored. */
    @Nullable
    Topic topic(ByteString id) {
        Topic topic = id.isEmpty() ? null : source.topic(IdBytes.id(id));
        return topic != null && isRestored(topic) ? topic : null;
    }

    private boolean isRestored(Topic topic) {
        return topic.state() == Topic.State.LIVE
                && (!restore.hasTopic()
                        || topic.qualifiedName().key().equals(restore.getTopic().getSource()));
    }

    /** Returns the id that a topic or queue gets. */
    UUID id(UUID former) {
        return restore.getKeepsIds() ? former : derived(former);
    }

    /** Returns an id that no other restore uses. */
    UUID derived(UUID former) {
        byte[] hash = Hashing.sha256()
                .hashBytes(restore.getId().concat(IdBytes.of(former)).toByteArray())
                .asBytes();
        return IdBytes.id(ByteString.copyFrom(hash, 0, IdBytes.LENGTH));
    }

    /** Returns whether the topics get their own names back, so that their readers continue in them. */
    boolean keepsNames() {
        return restore.getTopic().getSource().equals(restore.getTopic().getTarget());
    }

    QualifiedName name(Topic topic) {
        return restore.hasTopic() ? QualifiedName.ofKey(restore.getTopic().getTarget()) : topic.qualifiedName();
    }

    /** A single topic's groups follow it into its new namespace. */
    QualifiedName name(SnapshotEntry.Group group) {
        QualifiedName former = QualifiedName.ofKey(group.getName());
        return restore.hasTopic()
                ? QualifiedName.ofKey(restore.getTopic().getTarget())
                        .namespace()
                        .qualify(former.name())
                : former;
    }

    /** Returns a topic as {@link RestoreChanges#addTopics} takes it. */
    Topic restored(Topic topic, int epochBase) {
        Affinity affinity = affinity(topic);
        boolean isFree = topic.balance() == Balance.ON
                && (restore.hasTopic()
                        || (affinity.anchor() == null
                                && source.topics().colocated(topic.id()).size() <= 1));
        List<Integer> sourceShards = source.servingShards();
        List<Topic.Partition> partitions = topic.partitions().stream()
                .map(partition -> {
                    int shard = isFree
                            ? RestoreChanges.ANY_SHARD
                            : restore.getShards(sourceShards.indexOf(partition.shard()) % restore.getShardsCount());
                    return new Topic.Partition(
                            partition.keys(), List.of(), List.of(new Topic.Link(shard, 0, epochBase)));
                })
                .toList();
        Topic kept =
                restore.hasTopic() ? topic.withQueueConfig(topic.queueConfig().withoutClients()) : topic;
        return retention
                .applyTo(kept)
                .copiedAs(id(topic.id()), name(topic))
                .withPartitions(partitions)
                .withQueues(queues(topic))
                .withAffinity(affinity)
                .withMode(restore.hasTopic() ? topic.mode().withoutLink() : topic.mode());
    }

    private Affinity affinity(Topic topic) {
        Affinity former = topic.affinity();
        UUID anchor = former.anchor();
        return restore.hasTopic() || anchor == null
                ? Affinity.NONE.with(former.balance())
                : new Affinity(former.balance(), id(anchor), former.groups(), Set.of());
    }

    private Map<String, QueueEntry> queues(Topic topic) {
        Map<String, QueueEntry> queues = new HashMap<>();
        for (QueueEntry queue : topic.queues().values()) {
            // The copy of a single topic must not publish the dead letters of a deleted queue again.
            if (queue.state() == QueueEntry.State.LIVE || (queue.isDraining() && !restore.hasTopic())) {
                UUID id = id(queue.id());
                String name = queue.group().isEmpty() || !restore.hasTopic() ? queue.name() : shareName(queue, id);
                queues.put(
                        name,
                        new QueueEntry(
                                id,
                                name,
                                queue.state(),
                                queue.atStart(),
                                queue.settings(),
                                queue.group(),
                                queue.mirrored(),
                                queue.share(),
                                queue.formerName(),
                                queue.creator()));
            }
        }
        return queues;
    }

    /** A share group finds its queue by the topic, so the queue can have another name than that of the original. */
    private static String shareName(QueueEntry queue, UUID id) {
        return queue.name().substring(0, queue.name().lastIndexOf('.') + 1)
                + HexFormat.of().toHexDigits(id.getLeastSignificantBits());
    }

    /** Returns a group's entry with its new id, and with what it has of the restored topics. */
    SnapshotEntry.Group restored(SnapshotEntry.Group group, UUID id) {
        SnapshotEntry.Group.Builder restored = group.toBuilder()
                .setId(IdBytes.of(id))
                .clearName()
                .clearSubscriptions()
                .clearPaused();
        for (SnapshotEntry.Subscription one : group.getSubscriptionsList()) {
            Topic topic = topic(one.getTopicId());
            if (topic != null) {
                restored.addSubscriptions(
                        one.toBuilder().setTopic(name(topic).name()).setTopicId(IdBytes.of(id(topic.id()))));
            } else if (!restore.hasTopic()) {
                restored.addSubscriptions(one);
            }
        }
        for (SnapshotEntry.PausedPartition one : group.getPausedList()) {
            Topic topic = topic(one.getTopicId());
            if (topic != null) {
                restored.addPaused(one.toBuilder().setTopicId(IdBytes.of(id(topic.id()))));
            }
        }
        return restored.build();
    }

    /** Returns the source's namespaces, policies and exchanges, without the bindings to queues that are not restored. */
    NamespaceSet namespaces() {
        Map<Namespace, ExchangeSet> all = new HashMap<>();
        source.namespaces().exchanges().forEach((namespace, exchanges) -> {
            Map<String, ExchangeEntry> kept = new HashMap<>(exchanges.stored());
            kept.replaceAll((name, exchange) -> exchange.without(binding -> isDangling(namespace, binding.target())));
            all.put(namespace, new ExchangeSet(kept));
        });
        return new NamespaceSet(all, source.namespaces().policies());
    }

    private boolean isDangling(Namespace namespace, BindingEntry.Target target) {
        Topic topic = source.queueTopic(namespace.qualify(target.name()));
        QueueEntry queue =
                topic == null || !isRestored(topic) ? null : topic.queues().get(target.name());
        return target.equals(BindingEntry.Target.queue(target.name()))
                && (queue == null || queue.state() != QueueEntry.State.LIVE);
    }

    /** Returns the users, tokens and rules to add. No token may log in as another user of the same name. */
    AccessImage access(AccessImage former, AccessImage target) {
        Map<String, Token> tokens = new HashMap<>(former.tokens());
        tokens.values().removeIf(token -> isOtherUser(token.user(), target));
        return new AccessImage(former.users(), former.deleted(), tokens, new TreeSet<>(former.storedRules()));
    }

    boolean isOtherUser(String name, AccessImage target) {
        return target.deleted().containsKey(name)
                || (target.user(name) != null
                        && !Objects.equals(target.user(name), source.access().user(name)));
    }
}
