package io.millrace.replication.ratis.transport;

import static org.assertj.core.api.Assertions.assertThat;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.junit.jupiter.api.Test;

class SlowVotesTest {
    private static final Duration USUAL = Duration.ofSeconds(3);

    private record Sent(RequestVoteRequestProto request, CompletableFuture<RequestVoteReplyProto> reply) {}

    private long now;
    private final SlowVotes votes = new SlowVotes(() -> now);
    private final List<Sent> sent = new ArrayList<>();

    private static RequestVoteRequestProto vote(long term) {
        var request = RequestVoteRequestProto.newBuilder().setCandidateTerm(term);
        request.getServerRequestBuilder().setReplyId(ByteString.copyFromUtf8("b2-1"));
        return request.build();
    }

    private static RequestVoteRequestProto preVote(long term) {
        return vote(term).toBuilder().setPreVote(true).build();
    }

    private static RequestVoteReplyProto reply(long term, boolean isGranted) {
        var reply = RequestVoteReplyProto.newBuilder().setTerm(term);
        reply.getServerReplyBuilder().setSuccess(isGranted);
        return reply.build();
    }

    private CompletableFuture<RequestVoteReplyProto> request(RequestVoteRequestProto request) {
        return votes.request(request, (one, connects) -> {
            sent.add(new Sent(one, new CompletableFuture<>()));
            return last().reply();
        });
    }

    private Sent last() {
        return sent.get(sent.size() - 1);
    }

    private void voteAfter(Duration delay) {
        var vote = request(vote(5));
        now += delay.toNanos();
        last().reply().complete(reply(5, true));
        assertThat(vote).isCompletedWithValue(reply(5, true));
        sent.clear();
    }

    private CompletableFuture<RequestVoteReplyProto> preVoteWith(RequestVoteReplyProto reply) {
        var preVote = request(preVote(5));
        last().reply().complete(reply);
        return preVote;
    }

    @Test
    void aVoterThatIsInTimeGetsNoFurtherRequest() {
        voteAfter(SlowVotes.LATE.minusMillis(1));

        assertThat(preVoteWith(reply(5, true))).isCompletedWithValue(reply(5, true));
        assertThat(sent).hasSize(1);
        assertThat(votes.timeout(vote(6), USUAL)).isEqualTo(USUAL);
    }

    @Test
    void thePreVoteOfASlowVoterWaitsUntilItsNextVoteIsStored() {
        voteAfter(SlowVotes.LATE);

        var firstRound = preVoteWith(reply(5, true));
        var secondRound = request(preVote(5));
        assertThat(sent).extracting(Sent::request).containsExactly(preVote(5), vote(6));
        assertThat(firstRound).isNotDone();
        assertThat(secondRound).isNotDone();

        last().reply().complete(reply(6, true));
        assertThat(secondRound).isCompletedWithValue(reply(5, true));
        assertThat(request(preVote(5))).isCompletedWithValue(reply(5, true));

        now += SlowVotes.VALIDITY.toNanos();
        assertThat(request(preVote(5))).isNotDone();
    }

    @Test
    void theRealVoteAlwaysComesFromTheVoter() {
        voteAfter(SlowVotes.LATE);
        var _ = preVoteWith(reply(5, true));
        last().reply().complete(reply(6, true));

        var vote = request(vote(6));
        last().reply().complete(reply(7, false));

        assertThat(vote).isCompletedWithValue(reply(7, false));
        assertThat(votes.timeout(vote(6), USUAL)).isEqualTo(SlowVotes.LATE);
        assertThat(votes.timeout(preVote(6), USUAL)).isEqualTo(USUAL);
    }

    @Test
    void aVoterThatRefusesOrIsInALaterTermIsNotPrepared() {
        voteAfter(SlowVotes.LATE);

        assertThat(preVoteWith(reply(5, false))).isCompletedWithValue(reply(5, false));
        assertThat(preVoteWith(reply(6, true))).isCompletedWithValue(reply(6, true));
        assertThat(sent).allMatch(one -> one.request().getPreVote());
    }

    @Test
    void aPreparationThatFailsIsRepeatedAndOneThatIsRefusedEndsTheElection() {
        voteAfter(SlowVotes.LATE);

        var failed = preVoteWith(reply(5, true));
        last().reply().completeExceptionally(new IOException("closed"));
        assertThat(failed).isCompletedExceptionally();

        var refused = preVoteWith(reply(5, true));
        last().reply().complete(reply(6, false));
        assertThat(refused).isCompletedWithValue(reply(6, false));
    }

    @Test
    void aSlowVoterIsForgotten() {
        voteAfter(SlowVotes.LATE);
        now += SlowVotes.MEMORY.toNanos();

        assertThat(preVoteWith(reply(5, true))).isCompleted();
        assertThat(votes.timeout(vote(6), USUAL)).isEqualTo(USUAL);
    }

    @Test
    void aReplicaStartsNoElectionForTwiceTheTimeOfItsLateVote() {
        now = Duration.ofSeconds(2).toNanos();
        votes.answered(vote(5), reply(5, false), 0);
        votes.answered(preVote(5), reply(5, true), 0);
        votes.answered(vote(5), reply(5, true), now - 1);
        assertThat(request(preVote(5))).isNotDone();

        votes.answered(vote(5), reply(5, true), 0);
        now += Duration.ofSeconds(4).toNanos() - 1;
        assertThat(request(preVote(5))).isCompletedExceptionally();
        now++;
        assertThat(request(preVote(5))).isNotDone();
    }
}
