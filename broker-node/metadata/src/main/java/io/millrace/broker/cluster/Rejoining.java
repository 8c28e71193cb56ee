package io.millrace.broker.cluster;

import io.millrace.broker.cluster.Forming.Answer;
import io.millrace.broker.cluster.Forming.Decision;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Decides what the calls of cluster members mean for a broker that is in no cluster. Pure.
 *
 * <p>A broker does not know whether its directory is new or was lost, but the members of its former cluster keep calling
 * it. Any such call rules out forming a cluster. Joining the caller's cluster needs more: the call must be meant for this
 * broker and, if this broker is to be secured, must come with a certificate.
 *
 * @param self a broker that is in no cluster yet
 * @param callers newest first; those of another cluster than the one that {@code self} requires are dropped
 */
public record Rejoining(Member self, List<Caller> callers) {
    /** The number of callers that are asked in one round. */
    private static final int ASKED = 4;

    public Rejoining {
        UUID wanted = self.wantedCluster();
        callers = callers.stream()
                .filter(caller -> wanted == null || wanted.equals(caller.cluster()))
                .toList();
    }

    /**
     * Returns the {@link Member#objection} of this broker, or null if it agrees to form a cluster.
     *
     * @param hasListened whether the members of a former cluster have had time to call
     */
    public @Nullable String objection(boolean hasListened) {
        if (!callers.isEmpty()) {
            return "was called by members of cluster " + callers.get(0).cluster();
        }
        return hasListened
                ? null
                : "is listening for members of an existing cluster until cluster.form-delay has passed";
    }

    /** Returns the addresses at which to query the callers for their cluster. */
    public List<Address> addresses() {
        return trusted().stream()
                .map(Caller::address)
                .filter(Objects::nonNull)
                .distinct()
                .limit(ASKED)
                .toList();
    }

    private List<Caller> trusted() {
        boolean needsCertificate = self.security() != null && self.security() != SecurityLevel.OPEN;
        return callers.stream()
                .filter(caller -> caller.hasDialed(self) && (caller.isCertified() || !needsCertificate))
                .toList();
    }

    /**
     * Returns the next step of a broker that has callers, and that the seeds have led to no cluster.
     *
     * @param answers from the {@link #addresses}
     */
    public Decision decide(Map<Address, Answer> answers) {
        if (self.hasData()) {
            return new Decision.Refuse(Fault.of(
                    ErrorCode.WRONG_CLUSTER,
                    "cluster/" + self.wantedCluster(),
                    "This data directory is from before the standalone broker became a cluster, and that cluster is"
                            + " still running: " + names()
                            + " called. To rejoin it, start this broker with another,"
                            + " empty data directory. To return to this data, stop the other brokers first."));
        }
        List<UUID> clusters = trusted().stream().map(Caller::cluster).distinct().toList();
        if (clusters.size() > 1) {
            return new Decision.Wait("members of several clusters called this broker: " + names()
                    + ". Set cluster.id to the cluster that it belongs to, and restart it");
        }
        // An address may be a guess, so a refusal or another cluster there means nothing.
        for (Answer answer : answers.values()) {
            Formation formation =
                    answer instanceof Answer.Told told ? told.member().formed() : null;
            if (formation != null && clusters.contains(formation.clusterId())) {
                return Forming.adopt(self, formation);
            }
        }
        return new Decision.Wait("not forming a cluster, because " + names()
                + " called this broker; waiting to rejoin. If this lasts, add a running member to cluster.seeds. To"
                + " create a new cluster instead, stop the callers or set a new cluster.id. Then restart this broker");
    }

    private String names() {
        return callers.stream()
                .map(caller -> "broker " + caller.broker() + " of cluster " + caller.cluster())
                .distinct()
                .sorted()
                .limit(ASKED)
                .collect(Collectors.joining(", "));
    }
}
