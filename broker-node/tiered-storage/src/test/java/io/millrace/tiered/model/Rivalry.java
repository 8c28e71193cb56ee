package io.millrace.tiered.model;

import io.millrace.broker.metadata.backup.BackupState;
import io.millrace.objects.format.ManifestId;
import io.millrace.objects.format.Repository;
import io.millrace.tiered.gc.CollectionRules;
import org.jspecify.annotations.Nullable;

/**
 * One cluster's side of the competition with its clone for their first repository.
 *
 * <p>Nothing protects a cluster that cannot reach the store while its clone runs. So the model assumes that a cluster
 * has written its lock before the other one collects past their last common backup.
 */
final class Rivalry {
    private static final int SHARED = 1;

    private final ModelCluster cluster;
    private @Nullable Rivalry other;
    private long lastCommon = Long.MAX_VALUE;
    private boolean hasOwnRestorePoint;
    private boolean hasIgnoredOther;

    Rivalry(ModelCluster cluster) {
        this.cluster = cluster;
    }

    void begin(Rivalry rival) {
        other = rival;
        lastCommon = cluster.state().lastNumber();
    }

    boolean hasLeft() {
        return cluster.state().current() > SHARED;
    }

    boolean wasFenced() {
        return cluster.state().isFenced() || hasLeft();
    }

    boolean hasOtherWritten() {
        return other != null && other.hasOwnRestorePoint;
    }

    /** Whether no other cluster takes this one's repository for its own. */
    boolean isSoleWriter() {
        return other == null || hasLeft() || other.hasLeft() || other.hasFenceLock();
    }

    boolean mayCollect() {
        return isSoleWriter() || cluster.state().oldestKept() <= lastCommon;
    }

    private boolean hasFenceLock() {
        BackupState state = cluster.state();
        return state.isFenced()
                && cluster.world.objects.has(
                        cluster.repositories.get(SHARED).lockKey(CollectionRules.fenceLock(state)));
    }

    /**
     * Notes the arrival of a manifest or notice, or returns false if it is lost. The model assumes that it arrives before
     * the other cluster forgets the token of its number.
     *
     * @param followsOther whether the other cluster had a restore point of its own when the backup began
     */
    boolean admits(Repository repository, ManifestId point, boolean followsOther) {
        if (other == null || point.number() <= lastCommon || !repository.equals(cluster.repositories.get(SHARED))) {
            return true;
        }
        if (!other.wasFenced() && other.cluster.state().lastNumber() - point.number() >= BackupState.KEPT_TOKENS - 2) {
            return false;
        }
        hasOwnRestorePoint = true;
        hasIgnoredOther |= followsOther;
        cluster.world.simulation.check(!(hasIgnoredOther && other.hasIgnoredOther), Invariant.TWO_WRITERS, point);
        return true;
    }
}
