package io.millrace.broker.recovery;

import io.millrace.broker.host.RecoveryFiles;
import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.Formats;
import io.millrace.broker.metadata.image.SchemasTopic;
import io.millrace.broker.metadata.image.ShardEntry;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.internal.v1.SurvivingReplica;
import io.millrace.internal.v1.SurvivingReplica.Copy;
import io.millrace.replication.state.PartitionId;
import io.millrace.replication.state.recovery.ShardAlignment;
import io.millrace.replication.state.recovery.ShardContents;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** Describes a {@link RecoveryPlan} for the operator: what continues, and what may be missing. Pure. */
final class PlanText {
    private PlanText() {}

    static List<String> of(RecoveryPlan plan) {
        if (plan.shards().isEmpty()) {
            return List.of("Nothing to recover: the surviving replicas have a majority. Start their brokers.");
        }
        List<String> lines = new ArrayList<>();
        lines.add("Plan " + plan.name() + " for cluster " + plan.before().clusterId()
                + ". It must be the same on every survivor.");
        for (RecoveryPlan.Part part : plan.shards()) {
            lines.add("");
            lines.add(heading(part));
            if (part.shard() == ShardEntry.METADATA_SHARD) {
                lines.add("  Later changes of topics, queues, users, rules, quotas and links may be missing.");
            } else {
                partitions(plan.after(), part, lines);
                if (part.source() != null) {
                    lines.addAll(RecordDamage.describe(part.source(), plan.after()));
                }
            }
        }
        plan.untouched().forEach(replica -> unknownTopics(plan.after(), replica, lines));
        lines.add("");
        lines.add(
                "Later offset commits, acks and erasures in recovered shards may be missing too. Their transactional producers are");
        lines.add("fenced, open transactions are aborted, and a recent transaction may be present in part.");
        lines.add(
                plan.gap().size() > 0
                        ? "Their writable partitions skip " + plan.gap().size()
                                + " offsets. Readers without leader epochs continue at the first new record, without an error."
                        : "New records reuse the offsets of lost ones, so readers without leader epochs can skip them. To prevent that, omit --offset-gap.");
        lines.addAll(repetitions(plan));
        if (!plan.lostDirectories().isEmpty()) {
            lines.add("The data directories of these brokers are refused from now on: "
                    + Survivors.list(plan.lostDirectories().keySet()) + ".");
        }
        if (plan.recoversMetadata()) {
            lines.add(
                    "Retention, compaction and x-expires delete nothing for storage.recovery-pause after this command, by default a day.");
            lines.add(
                    "During this pause, reapply any lost changes to these settings. The TTLs and length limits of queues still apply.");
        }
        if (plan.recoversMetadata() && plan.after().backups().isFenced()) {
            lines.add("Backups and offloading stop until you run: millrace backup init");
        }
        if (plan.before().formats() < Formats.OLDEST) {
            lines.add("The data is of an earlier release. Run this release on all brokers from now on:");
            lines.add("an earlier one may start on a directory that is fenced or partly recovered.");
        }
        return lines;
    }

    /** Returns the summary for the log and the audit log of the first start. */
    static String notice(RecoveryPlan plan) {
        List<String> sentences = new ArrayList<>();
        sentences.add("The cluster was recovered from a lost majority, and may lack acknowledged records and changes.");
        sentences.add("The plan is in the file " + RecoveryFiles.planFile(plan.name()) + " of the data directory.");
        sentences.addAll(repetitions(plan));
        return String.join(" ", sentences);
    }

    /** Returns what the operator must repeat. The time of a shard's last entry precedes all that the shard has missed. */
    private static List<String> repetitions(RecoveryPlan plan) {
        List<String> lines = new ArrayList<>();
        if (plan.recoversMetadata()) {
            Instant since = instant(plan.shards().get(0).timeMicros());
            lines.add("Repeat the revocations since " + since + ": deleted users, tokens and rules may work again.");
            lines.add("Repeat the other changes since then too, especially those of retention.");
        }
        plan.shards().stream()
                .filter(part -> part.shard() != ShardEntry.METADATA_SHARD)
                .map(RecoveryPlan.Part::source)
                .filter(source -> source != null && source.getPartitionsCount() > 0)
                .mapToLong(SurvivingReplica::getTimeMicros)
                .min()
                .ifPresent(micros -> lines.add(
                        "Repeat the erasures since " + instant(micros) + ": their records may be served again."));
        lines.add("The latest schemas may be missing, and get new IDs when they are registered again.");
        return lines;
    }

    private static Instant instant(long micros) {
        return Instant.ofEpochSecond(micros / 1_000_000);
    }

    private static String heading(RecoveryPlan.Part part) {
        String shard = "Shard " + part.shard() + (part.shard() == ShardEntry.METADATA_SHARD ? " (metadata)" : "");
        SurvivingReplica source = part.source();
        if (source == null) {
            return shard + " starts EMPTY on broker " + part.broker() + ".";
        }
        return shard + " continues on broker " + part.broker() + ", from entry " + source.getLastIndex()
                + (source.getTimeMicros() > 0 ? " of about " + instant(source.getTimeMicros()) : "")
                + (source.getDamage().isEmpty()
                        ? "."
                        : ". The replica is damaged: " + source.getDamage()
                                + ". Its later entries are deleted, so copy the data directory first.");
    }

    private static void partitions(ClusterImage image, RecoveryPlan.Part part, List<String> lines) {
        ShardAlignment alignment = part.alignment();
        Map<PartitionId, Long> ends = new HashMap<>();
        List<String> unserved = new ArrayList<>();
        for (Copy copy : part.source() == null ? List.<Copy>of() : part.source().getPartitionsList()) {
            PartitionId id = ShardContents.id(copy);
            Topic topic = image.topic(id.topic());
            if (topic == null || alignment.renamed().containsKey(id)) {
                unserved.add(unserved(topic, copy, alignment.renamed().getOrDefault(id, id)));
            } else if (!alignment.deleted().contains(id)) {
                ends.put(id, copy.getLogEnd());
            }
        }
        for (Topic topic : RecoveryPlan.topicsOf(image, part.shard())) {
            for (int number = 0; number < topic.partitions().size(); number++) {
                PartitionId id = new PartitionId(topic.id(), number);
                if (alignment.owned().containsKey(id)) {
                    lines.add("  " + topic.qualifiedName() + "/" + number + ": "
                            + (ends.containsKey(id)
                                    ? "records from offset " + ends.get(id) + " on may be missing"
                                    : "all records are missing"));
                    if (topic.name().equals(SchemasTopic.NAME) && !ends.containsKey(id)) {
                        lines.add(
                                "    Records that use these schemas cannot be decoded until you restore this topic. New schemas skip their IDs.");
                    }
                }
            }
        }
        lines.addAll(unserved);
    }

    private static void unknownTopics(ClusterImage image, Survivors.Replica replica, List<String> lines) {
        List<Copy> unknown = replica.state().getPartitionsList().stream()
                .filter(copy -> image.topic(ShardContents.id(copy).topic()) == null)
                .toList();
        if (!unknown.isEmpty()) {
            lines.add("");
            lines.add("Shard " + replica.state().getShard()
                    + " needs no recovery, but has topics that the metadata lacks. Broker " + replica.broker()
                    + " has its newest log.");
            unknown.forEach(copy -> lines.add(unserved(null, copy, ShardContents.id(copy))));
        }
    }

    private static String unserved(@Nullable Topic topic, Copy copy, PartitionId kept) {
        return "  " + (topic == null ? "unknown topic" : topic.qualifiedName()) + "/" + kept.number()
                + ": a copy that ends at offset " + copy.getLogEnd() + " is kept, but not served. Export it as topic "
                + kept.topic();
    }
}
