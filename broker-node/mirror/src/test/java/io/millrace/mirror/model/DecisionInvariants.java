package io.millrace.mirror.model;

import static io.millrace.mirror.model.MirrorInvariants.check;

import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.link.TopicMode;
import io.millrace.replication.state.CommandResult;
import io.millrace.replication.state.ShardCommand;
import io.millrace.replication.state.mode.WriteMode;
import io.millrace.replication.state.queue.QueueResult;

/**
 * Compares each decision in the metadata with both clusters. An offset or a queue counts as copied once the shard has stored
 * it: a late request may lower it again, which repeats records but skips none.
 */
final class DecisionInvariants {
    private final SourceSite site;
    private long highestOffset = -1;
    private long highestMark;

    /** The log end when the partition last accepted records. */
    private long writtenEnd;

    /** The highest offset at which the source has claimed to continue this topic. */
    long sharedEnd;

    boolean acceptsDifferences;

    DecisionInvariants(SourceSite site) {
        this.site = site;
    }

    void stored(MirrorInvariants.State before, MirrorInvariants.State after) {
        if (after.position() != null) {
            highestOffset = Math.max(
                    highestOffset,
                    Math.max(after.position().offset(), after.partition().logStart()));
        }
        if (before.write().mode() != WriteMode.READ_ONLY) {
            writtenEnd = after.partition().logEnd();
        }
    }

    void applied(CommandResult result) {
        if (result instanceof ShardCommand.QueueChanged changed
                && changed.result() instanceof QueueResult.Imported imported) {
            highestMark = Math.max(highestMark, imported.low());
        }
    }

    /** @param isFenced whether a fence hides the partition, and with it a mode that the same entry has set */
    void changed(TopicMode before, Topic topic, MirrorInvariants.State stored, boolean isFenced) {
        TopicMode mode = topic.mode();
        check(
                topic.isPending() || isFenced || stored.write().version() == mode.version(),
                "CONFIRM: the shard lacks a confirmed mode");
        if (before.isMirrored() && mode.isPromoting() && !mode.isFailover()) {
            check(!site.hasProducers, "PRODUCERS: they still write to the source");
            check(stored.partition().logEnd() == site.log.end, "RECORDS: the promoted topic lacks some");
            check(!site.hasMembers, "MEMBERS: they still consume at the source");
            check(site.isKafka || highestMark >= site.queueMark, "MARK: the queue was not copied");
            check(site.isHidden || !site.isUnstable, "UNSTABLE: a transaction will commit an offset at the source");
            check(
                    site.isHidden || acceptsDifferences || highestOffset >= site.committed,
                    "OFFSET: the last commit was not copied");
        }
        if (before.readOnly() && mode.isMirroring()) {
            check(writtenEnd <= sharedEnd, "DIVERGED: a mirror has records that its source lacks");
        }
    }
}
