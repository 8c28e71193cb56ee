package io.millrace.broker.member;

import io.millrace.broker.cluster.Formation;
import io.millrace.broker.cluster.SecurityLevel;
import io.millrace.broker.metadata.image.ClusterImage;
import java.util.UUID;
import java.util.function.Consumer;
import org.jspecify.annotations.Nullable;

/** A data directory in the {@link MembershipModel}. */
final class ModelDisk implements Joining.Storage {
    final int incarnation;

    /** The last image that this directory has received as a replica of the metadata. */
    ClusterImage replica = ClusterImage.EMPTY;

    boolean isMarked;

    private final Consumer<Formation> onJoin;
    private @Nullable Formation formation;

    ModelDisk(int incarnation, Consumer<Formation> onJoin) {
        this.incarnation = incarnation;
        this.onJoin = onJoin;
    }

    @Override
    public @Nullable Formation formation() {
        return formation;
    }

    @Override
    public UUID newClusterId() {
        return new UUID(1, incarnation);
    }

    @Override
    public boolean hasInitMarker() {
        return isMarked;
    }

    @Override
    public void join(Formation agreed) {
        isMarked = false;
        formation = agreed;
        onJoin.accept(agreed);
    }

    @Override
    public SecurityLevel secure() {
        return SecurityLevel.OPEN;
    }
}
