package io.millrace.broker.metadata.scale;

import io.millrace.broker.metadata.image.ClusterImage;
import io.millrace.broker.metadata.image.ClusterImage.Outcome;
import io.millrace.broker.metadata.image.Topic;
import io.millrace.broker.metadata.image.TopicSet;
import io.millrace.broker.metadata.layout.Balance;
import io.millrace.broker.metadata.layout.Layout;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/** Switches balancing on and off in a {@link ClusterImage}. Pure; changes are idempotent. */
public final class BalanceChanges {
    private BalanceChanges() {}

    /** Switching the cluster's balancing off also cancels all open reassignments. */
    public static Outcome setBalancing(ClusterImage image, boolean isOn) {
        Layout layout = image.layout()
                .withBalancing(isOn)
                .cancelling(open -> !isOn, image.version() + 1, "Balancing was switched off.");
        return layout.equals(image.layout())
                ? new Outcome.Unchanged()
                : Outcome.changed(image.next().layout(layout).build());
    }

    /**
     * Excluding a topic also cancels its open reassignments. Unknown topics are skipped, and an atomic write does not
     * replace another reason.
     */
    public static Outcome setBalance(ClusterImage image, List<UUID> ids, Balance balance) {
        TopicSet topics = image.topics();
        Set<UUID> changed = new HashSet<>();
        for (UUID id : ids) {
            Topic topic = topics.get(id);
            if (topic != null
                    && topic.balance() != balance
                    && (balance != Balance.ATOMIC_WRITE || topic.balance() == Balance.ON)) {
                topics = topics.with(topic.withAffinity(topic.affinity().with(balance)));
                changed.add(id);
            }
        }
        if (changed.isEmpty()) {
            return new Outcome.Unchanged();
        }
        Layout layout = image.layout()
                .cancelling(
                        open -> balance != Balance.ON
                                && open.partitions().stream().anyMatch(one -> changed.contains(one.topic())),
                        image.version() + 1,
                        "One of its topics was excluded from balancing.");
        return Outcome.changed(image.next().topics(topics).layout(layout).build());
    }
}
