package io.millrace.replication.ratis;

import io.millrace.common.Threads;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import io.millrace.replication.RaftVoter;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Executor;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.LongSupplier;
import java.util.stream.Collectors;
import org.apache.ratis.proto.RaftProtos.RaftPeerRole;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.proto.RaftProtos.TermIndexProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.protocol.RaftClientReply;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.protocol.SetConfigurationRequest;
import org.apache.ratis.protocol.TransferLeadershipRequest;
import org.apache.ratis.protocol.exceptions.ReconfigurationInProgressException;
import org.apache.ratis.server.RaftConfiguration;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Manages the members and the leadership of one Raft group. Calls go to the server of this process. Thread safe. */
final class RaftGroupAdmin {
    private static final Logger log = LoggerFactory.getLogger(RaftGroupAdmin.class);
    private static final long STEP_DOWN_MILLIS = 3_000;
    private static final long LOOK_AGAIN_MILLIS = 20;

    private static final AtomicLong CALL_IDS = new AtomicLong();

    private final String name;
    private final RaftServer server;
    private final RaftServer.Division division;
    private final LongSupplier nanos;
    private final ClientId clientId = ClientId.randomId();

    RaftGroupAdmin(String name, RaftServer server, RaftServer.Division division, LongSupplier nanos) {
        this.name = name;
        this.server = server;
        this.division = division;
        this.nanos = nanos;
    }

    static RaftPeer peer(RaftVoter voter) {
        return peer(voter, 0);
    }

    /** The address is stored in the Raft log, with the host as it is. It is not for clients, so IPv6 has no brackets. */
    private static RaftPeer peer(RaftVoter voter, int priority) {
        return RaftPeer.newBuilder()
                .setId(voter.peerId())
                .setAddress(voter.host() + ":" + voter.raftPort())
                .setPriority(priority)
                .build();
    }

    private static RaftVoter voter(RaftPeer peer) {
        String id = peer.getId().toString();
        int colon = peer.getAddress().lastIndexOf(':');
        return new RaftVoter(
                RaftVoter.brokerId(id),
                RaftVoter.incarnation(id),
                peer.getAddress().substring(0, colon),
                Integer.parseInt(peer.getAddress().substring(colon + 1)));
    }

    private static List<RaftVoter> voters(Collection<RaftPeer> peers) {
        return peers.stream().map(RaftGroupAdmin::voter).toList();
    }

    ShardReplicas replicas() {
        RaftConfiguration configuration = division.getRaftConf();
        Map<String, Long> commits = new HashMap<>();
        long own = -1;
        for (var info : division.getCommitInfos()) {
            String id = RaftPeerId.valueOf(info.getServer().getId()).toString();
            if (id.equals(division.getId().toString())) {
                own = info.getCommitIndex();
            }
            commits.put(id, info.getCommitIndex());
        }
        return new ShardReplicas(
                voters(configuration.getCurrentPeers(RaftPeerRole.FOLLOWER)),
                voters(configuration.getCurrentPeers(RaftPeerRole.LISTENER)),
                !configuration.getPreviousPeers(RaftPeerRole.FOLLOWER).isEmpty(),
                Math.max(0, division.getRaftLog().getStartIndex()),
                own,
                commits);
    }

    /**
     * Returns the index up to which no peer needs the log. -1: a peer has not reported yet. The last entry of the slowest
     * peer is still needed: a leader that cannot compare it makes that peer copy the whole shard.
     */
    long committedEverywhere() {
        RaftConfiguration configuration = division.getRaftConf();
        List<RaftPeer> all = new ArrayList<>(configuration.getAllPeers(RaftPeerRole.FOLLOWER));
        all.addAll(configuration.getAllPeers(RaftPeerRole.LISTENER));
        Map<String, Long> known = replicas().commitIndexes();
        long least = Long.MAX_VALUE;
        for (RaftPeer each : all) {
            least = Math.min(least, known.getOrDefault(each.getId().toString(), -1L));
        }
        return least == Long.MAX_VALUE ? -1 : Math.max(-1, least - 1);
    }

    /** Changes the voters, as {@link RatisHost#reconfigure} describes. Call it on the leader. */
    CompletableFuture<Void> reconfigure(List<RaftVoter> from, List<RaftVoter> voters, long timeoutMillis) {
        return reconfigureUntil(from, voters, nanos.getAsLong() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis));
    }

    /** Changes the members in steps: each request to Ratis adds or removes one member. */
    private CompletableFuture<Void> reconfigureUntil(List<RaftVoter> from, List<RaftVoter> voters, long deadlineNanos) {
        List<RaftVoter> next = SingleChange.first(from, voters);
        CompletableFuture<Void> changed = setMembers(from, next, leftMillis(deadlineNanos));
        return next.size() == voters.size() && next.containsAll(voters)
                ? changed
                : changed.thenCompose(done -> reconfigureUntil(next, voters, deadlineNanos));
    }

    private long leftMillis(long deadlineNanos) {
        return 1 + Math.max(0, TimeUnit.NANOSECONDS.toMillis(deadlineNanos - nanos.getAsLong()));
    }

    private CompletableFuture<Void> setMembers(List<RaftVoter> from, List<RaftVoter> voters, long timeoutMillis) {
        int priority = priority(voters);
        SetConfigurationRequest.Arguments arguments = SetConfigurationRequest.Arguments.newBuilder()
                .setServersInCurrentConf(from.stream().map(RaftGroupAdmin::peer).toList())
                .setListenersInCurrentConf(replicas().listeners().stream()
                        .map(RaftGroupAdmin::peer)
                        .toList())
                .setServersInNewConf(
                        voters.stream().map(voter -> peer(voter, priority)).toList())
                .setMode(SetConfigurationRequest.Mode.COMPARE_AND_SET)
                .build();
        SetConfigurationRequest request = new SetConfigurationRequest(
                clientId, division.getId(), division.getMemberId().getGroupId(), CALL_IDS.incrementAndGet(), arguments);
        return ask(() -> server.setConfigurationAsync(request), "failed to change the shard's replicas", timeoutMillis);
    }

    /**
     * Returns the priority for all members, which is always the same, so that it prefers none of them. If the members
     * do not change, the priority does. Otherwise Ratis would complete the request at once, without contacting the
     * members.
     */
    private int priority(List<RaftVoter> next) {
        Collection<RaftPeer> now = division.getRaftConf().getCurrentPeers(RaftPeerRole.FOLLOWER);
        int priority = now.stream().mapToInt(RaftPeer::getPriority).findFirst().orElse(0);
        Set<String> ids = next.stream().map(RaftVoter::peerId).collect(Collectors.toSet());
        boolean isSame =
                ids.equals(now.stream().map(peer -> peer.getId().toString()).collect(Collectors.toSet()));
        return isSame ? 1 - priority : priority;
    }

    /**
     * Transfers leadership to a voter. Call it on the leader. It completes when that voter leads. Faults: NOT_LEADER,
     * SHARD_UNAVAILABLE.
     */
    CompletableFuture<Void> transfer(String peerId, long timeoutMillis) {
        return transferUntil(
                RaftPeerId.valueOf(peerId), nanos.getAsLong() + TimeUnit.MILLISECONDS.toNanos(timeoutMillis));
    }

    private CompletableFuture<Void> transferUntil(RaftPeerId next, long deadlineNanos) {
        return giveUp(next, "failed to transfer leadership to " + next, leftMillis(deadlineNanos))
                .exceptionallyCompose(failure -> {
                    if (isTimeout(failure) && deadlineNanos - nanos.getAsLong() > 0) {
                        return afterEarlyTimeout(next, deadlineNanos, failure);
                    }
                    if (isHeldUp(failure)) {
                        stepDown();
                    }
                    return CompletableFuture.failedFuture(failure);
                });
    }

    /**
     * Handles a timeout of Ratis before the deadline. Ratis 3.3.1 does not stop the timer of a successful transfer.
     * When the timer fires, it ends any transfer in progress. That transfer may be about to succeed, else it is
     * retried.
     */
    private CompletableFuture<Void> afterEarlyTimeout(RaftPeerId next, long deadlineNanos, Throwable failure) {
        if (division.getInfo().isLeader()) {
            return transferUntil(next, deadlineNanos);
        }
        RaftPeerId leader = division.getInfo().getLeaderId();
        if (next.equals(leader)) {
            return CompletableFuture.completedFuture(null);
        }
        if (leader != null || deadlineNanos - nanos.getAsLong() <= 0) {
            return CompletableFuture.failedFuture(failure);
        }
        Executor later = CompletableFuture.delayedExecutor(LOOK_AGAIN_MILLIS, TimeUnit.MILLISECONDS);
        return CompletableFuture.runAsync(() -> {}, later)
                .thenCompose(now -> afterEarlyTimeout(next, deadlineNanos, failure));
    }

    /** @param next null: any replica that wins the election */
    private CompletableFuture<Void> giveUp(@Nullable RaftPeerId next, String what, long timeoutMillis) {
        TransferLeadershipRequest request = new TransferLeadershipRequest(
                clientId,
                division.getId(),
                division.getMemberId().getGroupId(),
                CALL_IDS.incrementAndGet(),
                next,
                timeoutMillis);
        return ask(() -> server.transferLeadershipAsync(request), what, timeoutMillis);
    }

    /**
     * Returns whether a failed transfer still blocks the leader. Ratis 3.3.1 rejects proposals during a transfer and
     * ends the transfer at its timeout, but not if it could not notify the target. A timeout is harmless, and so is a
     * transfer that was rejected at the start.
     */
    private boolean isHeldUp(Throwable failure) {
        String message = String.valueOf(failure.getMessage());
        return division.getInfo().isLeader()
                && message.contains("Failed to transfer leadership")
                && !isTimeout(failure);
    }

    private static boolean isTimeout(Throwable failure) {
        return String.valueOf(failure.getMessage()).contains("TIMED_OUT");
    }

    /**
     * Steps down as leader, so that the replicas elect a new one. This replica may win again, and then accepts
     * proposals again.
     */
    void stepDown() {
        log.warn("{}: failed to transfer leadership; stepping down so that the other replicas elect a leader", name);
        var _ = giveUp(null, "failed to step down as leader", STEP_DOWN_MILLIS).exceptionally(failure -> {
            log.warn("{}", failure.getMessage());
            return null;
        });
    }

    private interface Question {
        CompletableFuture<RaftClientReply> ask() throws IOException;
    }

    /**
     * Sends a request on a new thread. If the disk hangs, Ratis may block the caller indefinitely before it returns a
     * future.
     */
    private CompletableFuture<Void> ask(Question question, String what, long timeoutMillis) {
        CompletableFuture<RaftClientReply> reply = new CompletableFuture<>();
        Thread thread = Threads.daemon("raft-admin", () -> {
            try {
                var _ = question.ask().whenComplete((answer, failure) -> {
                    if (failure == null) {
                        reply.complete(answer);
                    } else {
                        reply.completeExceptionally(failure);
                    }
                });
            } catch (IOException | RuntimeException e) {
                reply.completeExceptionally(e);
            }
        });
        thread.start();
        // Ratis has its own waits, some without a timeout.
        return reply.orTimeout(timeoutMillis + 1_000, TimeUnit.MILLISECONDS).handle((answer, failure) -> {
            Throwable cause = failure != null ? failure : answer.getException();
            if (cause != null) {
                throw fault(cause, what);
            }
            return null;
        });
    }

    private FaultException fault(Throwable cause, String what) {
        ErrorCode code = division.getInfo().isLeader() ? ErrorCode.SHARD_UNAVAILABLE : ErrorCode.NOT_LEADER;
        String why = cause instanceof ReconfigurationInProgressException
                ? "replicas added by an earlier change are still catching up"
                : cause.getMessage();
        return new FaultException(Fault.of(code, name, what + ": " + why), cause);
    }

    /**
     * Starts an election at once. Call it only if the leader's process is known to have ended. It uses the request with
     * which a leader transfers leadership. That request skips the pre-vote, so with a live leader it would create a
     * second one.
     *
     * @return false if Raft does not allow this replica to start an election, or if the replica lags so far that it
     *     does not know of its own membership; the usual election timeout then applies
     */
    boolean standForElection(String deadLeader) throws IOException {
        TermIndex last = division.getRaftLog().getLastEntryTermIndex();
        long term = division.getInfo().getCurrentTerm();
        boolean isMember = division.getRaftConf().getPeer(division.getId()) != null;
        if (last == null || !isMember || !division.getInfo().isFollower() || last.getTerm() != term) {
            return false;
        }
        return server.startLeaderElection(StartLeaderElectionRequestProto.newBuilder()
                        .setServerRequest(RaftRpcRequestProto.newBuilder()
                                .setRequestorId(RaftPeerId.valueOf(deadLeader).toByteString())
                                .setReplyId(division.getId().toByteString())
                                .setRaftGroupId(org.apache.ratis.proto.RaftProtos.RaftGroupIdProto.newBuilder()
                                        .setId(division.getMemberId()
                                                .getGroupId()
                                                .toByteString())))
                        .setLeaderLastEntry(
                                TermIndexProto.newBuilder().setTerm(term).setIndex(last.getIndex()))
                        .build())
                .getServerReply()
                .getSuccess();
    }
}
