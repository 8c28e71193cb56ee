package io.millrace.replication.ratis.transport;

import io.millrace.replication.call.CallRefusedException;
import java.time.Duration;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;

/**
 * Lets an election end although a voter needs longer than the election timeout to fsync its vote. Ratis then starts the
 * next term, which needs another fsync, and its timeouts are fixed while a replica is open. Thread safe.
 *
 * <p>Once a vote has arrived late, the candidate <em>prepares</em> that voter. When the voter grants a pre-vote, it is
 * sent the request for the next term at once, and Ratis receives the pre-vote only when that vote is stored. Pre-votes
 * time out without raising the term. The real request then needs no fsync. Meanwhile the voter starts no election.
 *
 * <p>Safety does not depend on this class: Ratis counts only the replies to its own requests, and the voter checks each
 * of them as usual.
 */
public final class SlowVotes {
    /** Just below the minimum election timeout. A vote that takes this long is late. */
    static final Duration LATE = Duration.ofMillis(900);

    /** How long a voter counts as slow after a late vote. */
    static final Duration MEMORY = Duration.ofMinutes(1);

    /** How long a pre-vote is kept after its preparation. The candidate's next round begins within this time. */
    static final Duration VALIDITY = Duration.ofSeconds(3);

    private static final Duration MAX_RESTRAINT = Duration.ofSeconds(15);

    /** Sends a request to its voter. */
    public interface Sender {
        /** @param connects whether the calling thread may wait for a new connection */
        CompletableFuture<RequestVoteReplyProto> send(RequestVoteRequestProto request, boolean connects);
    }

    private record Ballot(ByteString group, ByteString voter, long term) {}

    private record Prepared(RequestVoteReplyProto reply, long endNanos) {}

    private final LongSupplier nanos;

    /** Until when each voter counts as slow. */
    private final Map<ByteString, Long> slowVoters = new ConcurrentHashMap<>();

    /** Until when the replica of each group starts no election. */
    private final Map<ByteString, Long> restraints = new ConcurrentHashMap<>();

    private final Map<Ballot, CompletableFuture<Prepared>> preparations = new ConcurrentHashMap<>();

    public SlowVotes(LongSupplier nanos) {
        this.nanos = nanos;
    }

    /** Sends a request of a candidate on this broker, and returns the reply for Ratis. */
    public CompletableFuture<RequestVoteReplyProto> request(RequestVoteRequestProto request, Sender sender) {
        forgetExpired();
        if (!request.getPreVote()) {
            return timed(request, sender.send(request, true));
        }
        RaftRpcRequestProto header = request.getServerRequest();
        Ballot ballot = new Ballot(header.getRaftGroupId().getId(), header.getReplyId(), request.getCandidateTerm());
        if (restraints.containsKey(ballot.group())) {
            return CompletableFuture.failedFuture(
                    new CallRefusedException("waiting for the candidate that this replica has voted for"));
        }
        CompletableFuture<Prepared> begun = preparations.get(ballot);
        if (begun != null) {
            return begun.thenApply(Prepared::reply);
        }
        return sender.send(request, true).thenCompose(preVote -> {
            boolean isGranted = preVote.getServerReply().getSuccess() && preVote.getTerm() <= ballot.term();
            return isGranted && slowVoters.containsKey(ballot.voter())
                    ? preparations
                            .computeIfAbsent(ballot, any -> prepare(request, preVote, sender))
                            .thenApply(Prepared::reply)
                    : CompletableFuture.completedFuture(preVote);
        });
    }

    /**
     * Returns how long to wait for the reply to a request. While voters are slow, a request for a vote fails before the
     * election times out. After a timeout, a candidate that has skipped the pre-vote would skip it in every further round.
     */
    public Duration timeout(RequestVoteRequestProto request, Duration usual) {
        return request.getPreVote() || slowVoters.isEmpty() ? usual : LATE;
    }

    private CompletableFuture<Prepared> prepare(
            RequestVoteRequestProto request, RequestVoteReplyProto preVote, Sender sender) {
        RequestVoteRequestProto early = request.toBuilder()
                .setPreVote(false)
                .setCandidateTerm(request.getCandidateTerm() + 1)
                .build();
        return timed(early, sender.send(early, false))
                .thenApply(vote -> new Prepared(
                        vote.getServerReply().getSuccess() ? preVote : vote, nanos.getAsLong() + VALIDITY.toNanos()));
    }

    private CompletableFuture<RequestVoteReplyProto> timed(
            RequestVoteRequestProto request, CompletableFuture<RequestVoteReplyProto> reply) {
        long sentNanos = nanos.getAsLong();
        return reply.thenApply(vote -> {
            long now = nanos.getAsLong();
            if (now - sentNanos >= LATE.toNanos()) {
                slowVoters.put(request.getServerRequest().getReplyId(), now + MEMORY.toNanos());
            }
            return vote;
        });
    }

    /** Returns the time for {@link #answered}. */
    long nanos() {
        return nanos.getAsLong();
    }

    /**
     * Records the reply of a replica on this broker. If its vote was late, the candidate's disk is probably as slow. The
     * candidate then gets the time for its own fsync, or for another attempt.
     */
    void answered(RequestVoteRequestProto request, RequestVoteReplyProto reply, long receivedNanos) {
        long now = nanos.getAsLong();
        long took = now - receivedNanos;
        if (!request.getPreVote() && reply.getServerReply().getSuccess() && took >= LATE.toNanos()) {
            restraints.put(
                    request.getServerRequest().getRaftGroupId().getId(),
                    now + Math.min(2 * took, MAX_RESTRAINT.toNanos()));
        }
    }

    private void forgetExpired() {
        long now = nanos.getAsLong();
        slowVoters.values().removeIf(end -> now - end >= 0);
        restraints.values().removeIf(end -> now - end >= 0);
        preparations
                .values()
                .removeIf(one -> one.isDone()
                        && (one.isCompletedExceptionally() || now - one.join().endNanos() >= 0));
    }
}
