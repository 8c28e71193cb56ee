package io.millrace.mirror.model;

import static io.millrace.testing.Simulation.SECONDS;

import io.millrace.replication.state.Partition;
import io.millrace.testing.Simulation;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import org.jspecify.annotations.Nullable;

/**
 * The other cluster, with one topic, one group and, unless it is Kafka, one queue. Its clients stop after a while, and may
 * return once, during a promotion. None returns after the last check, because no promotion could notice that.
 */
final class SourceSite {
    static final String CLUSTER = "a";
    static final String TOPIC = "orders";
    static final String GROUP = "billing";
    static final UUID TOPIC_ID = new UUID(7, 7);

    /** With this ID, the copy of the queue has the ID of the mirror. */
    static final UUID QUEUE_ID = TOPIC_ID;

    final boolean isKafka;
    ModelSource log;
    long committed;
    long queueMark;
    boolean hasProducers;
    boolean hasMembers;

    /** Whether an open transaction will commit an offset. */
    boolean isUnstable;

    /** Whether the link's user has lost its permission for the topic. */
    boolean isHidden;

    /** How this site has taken over the topic, or null unless a failback is possible. */
    @Nullable
    Takeover takeover;

    private final Simulation simulation;
    private long producersEndNanos;
    private long membersEndNanos;
    private long transactionEndNanos;
    private long nextRecordNanos;
    private long maxGapNanos;
    private boolean mayReturn;

    record Takeover(String clusterId, UUID topicId, int epoch, long promotionOffset) {}

    SourceSite(Simulation simulation, boolean isKafka) {
        this.simulation = simulation;
        this.isKafka = isKafka;
        begin(simulation.below(3), 0);
    }

    /** Starts the clients on a new log. */
    private void begin(long end, int epoch) {
        log = new ModelSource(new Random(simulation.below(Integer.MAX_VALUE)), end, epoch);
        committed = end;
        queueMark = 0;
        takeover = null;
        producersEndNanos = soon() + (isKafka ? 5 * SECONDS : 0);
        membersEndNanos = soon();
        maxGapNanos = simulation.oneOf(List.of(SECONDS / 3, 3 * SECONDS));
        hasProducers = true;
        hasMembers = true;
        mayReturn = true;
        log.grow();
    }

    /** Continues the log of a partition that has become a mirror again. */
    void continueAfter(Partition mirror) {
        begin(mirror.logEnd(), mirror.leaderEpoch() + 1);
    }

    private long soon() {
        return simulation.nanos() + simulation.between(0, 10 * SECONDS);
    }

    void step() {
        long now = simulation.nanos();
        if (hasProducers && now >= nextRecordNanos) {
            log.grow();
            queueMark = mayReturn ? simulation.between(queueMark, log.end) : queueMark;
            nextRecordNanos = now + simulation.between(0, maxGapNanos);
            hasProducers = now < producersEndNanos;
        }
        if (hasMembers && simulation.chance(10)) {
            committed = simulation.between(committed, log.end);
            hasMembers = now < membersEndNanos;
            isUnstable |= !hasMembers && mayReturn && simulation.chance(30);
            transactionEndNanos = soon();
        } else if (isUnstable && now >= transactionEndNanos) {
            committed = log.end;
            isUnstable = false;
        }
    }

    /** Lets a client return while the first promotion that has found none copies the final state. */
    void duringFinalCopy() {
        if (mayReturn && !hasProducers && simulation.chance(20)) {
            hasProducers = true;
            log.grow();
        } else if (mayReturn && simulation.chance(20)) {
            hasMembers = true;
            membersEndNanos = soon();
        } else if (mayReturn && simulation.chance(40)) {
            committed = log.end;
            queueMark = log.end;
        }
        mayReturn = false;
    }
}
