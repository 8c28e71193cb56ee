package io.millrace.replication.ratis;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.millrace.replication.RaftVoter;
import io.millrace.replication.call.CallTransport;
import io.millrace.replication.net.Wire;
import io.millrace.replication.ratis.TestRaftGroup.Node;
import io.millrace.replication.ratis.recovery.EntryEnvelope;
import io.millrace.replication.ratis.transport.RaftCall;
import io.millrace.storage.Checksums;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.CompletableFuture;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto.AppendResult;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.protocol.ClientId;
import org.apache.ratis.server.RaftServer;
import org.apache.ratis.server.protocol.TermIndex;
import org.apache.ratis.thirdparty.com.google.protobuf.ByteString;
import org.apache.ratis.thirdparty.com.google.protobuf.Message;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

/** Requests reach a follower while the fsync of an earlier one is pending. The test acts as the other two replicas. */
@Timeout(120)
class PendingAppendTest {
    private static final ByteString PAYLOAD = ByteString.copyFromUtf8("records");

    private final CompletableFuture<Void> fsync = new CompletableFuture<>();
    private TestRaftGroup cluster;
    private CallTransport calls;
    private Node follower;
    private RaftServer.Division replica;
    private int leader;
    private int candidate;

    /** The entry whose fsync is pending, and the one before it. */
    private TermIndex pending;

    private TermIndex stored;
    private CompletableFuture<ByteString> pendingReply;

    @BeforeEach
    void blockAnAppend(@TempDir Path directory) throws Exception {
        cluster = new TestRaftGroup(directory, 3);
        calls = CallTransport.start(
                "test", "127.0.0.1", 0, 1, Wire.PLAIN, (kind, request) -> new CompletableFuture<>());
        Node first = cluster.awaitLeader();
        cluster.propose(first, "a", 100).get();
        cluster.awaitEqual(List.of("a"));
        leader = first.id;
        follower = cluster.node(leader % 3 + 1);
        candidate = follower.id % 3 + 1;
        cluster.stop(candidate);
        cluster.stop(leader);
        replica = ((RatisLog<Long>) follower.log()).server();
        stored = replica.getRaftLog().getLastEntryTermIndex();
        pending = TermIndex.valueOf(replica.getInfo().getCurrentTerm() + 1, stored.getIndex() + 1);

        follower.shardLog.flushesAfter = fsync;
        pendingReply = append(leader, pending.getTerm(), stored, 1);
    }

    @AfterEach
    void stop() throws IOException {
        fsync.complete(null);
        calls.close();
        cluster.close();
    }

    @Test
    void aRequestThatIsResentWithMoreEntriesIsStoredWhole() throws Exception {
        assertStoredBeforeTheReply(leader, pending.getTerm(), 3);
    }

    @Test
    void theEntryOfANewLeaderReplacesThePendingOne() throws Exception {
        assertStoredBeforeTheReply(candidate, pending.getTerm() + 1, 1);
    }

    private void assertStoredBeforeTheReply(int sender, long term, int entries) throws Exception {
        var reply = append(sender, term, stored, entries);
        awaitHeartbeat(sender, term);

        fsync.complete(null);

        long last = stored.getIndex() + entries;
        assertThat(AppendEntriesReplyProto.parseFrom(reply.get()).getMatchIndex())
                .isEqualTo(last);
        assertThat(replica.getRaftLog().getLastEntryTermIndex()).isEqualTo(TermIndex.valueOf(term, last));
        assertThat(follower.shardLog.find(term, last)).isNotNull();
    }

    /** A former leader has such an entry, which has not passed its queue of append requests. */
    @Test
    void anEntryThatIsInTheLogButNotFsyncedIsNotAcknowledged() throws Exception {
        fsync.complete(null);
        pendingReply.get();
        var request = request(leader, pending.getTerm(), pending, 1).toBuilder();
        request.getEntriesBuilder(0)
                .getStateMachineLogEntryBuilder()
                .getStateMachineEntryBuilder()
                .setStateMachineData(ShardDataApi.TOKEN); // The fsync waits for the payload, which never arrives.
        var _ = replica.getRaftServer().appendEntriesAsync(request.build());

        assertThatThrownBy(call(RaftCall.APPEND, request.build())::get).hasMessageContaining("still writing");
    }

    @Test
    void nothingIsAcknowledgedToTheFormerLeaderAfterAVote() throws Exception {
        var queued = append(leader, pending.getTerm(), pending, 1);
        awaitHeartbeat(leader, pending.getTerm());
        var vote = RequestVoteRequestProto.newBuilder()
                .setServerRequest(from(candidate))
                .setCandidateTerm(pending.getTerm() + 1)
                .setCandidateLastEntry(pending.toProto());
        var granted = RequestVoteReplyProto.parseFrom(
                call(RaftCall.VOTE, vote.build()).get());
        assertThat(granted.getServerReply().getSuccess()).isTrue();

        fsync.complete(null);

        assertThat(AppendEntriesReplyProto.parseFrom(queued.get()).getResult()).isEqualTo(AppendResult.NOT_LEADER);
        assertThatThrownBy(pendingReply::get).hasMessageContaining("term has ended");
    }

    /** The reply shows that the follower has received all earlier requests. */
    private void awaitHeartbeat(int sender, long term) throws Exception {
        assertThat(AppendEntriesReplyProto.parseFrom(
                                append(sender, term, stored, 0).get())
                        .getResult())
                .isEqualTo(AppendResult.SUCCESS);
    }

    private CompletableFuture<ByteString> append(int sender, long term, TermIndex previous, int entries) {
        return call(RaftCall.APPEND, request(sender, term, previous, entries));
    }

    private AppendEntriesRequestProto request(int sender, long term, TermIndex previous, int entries) {
        var request = AppendEntriesRequestProto.newBuilder()
                .setServerRequest(from(sender))
                .setLeaderTerm(term)
                .setPreviousLog(previous.toProto());
        int crc = Checksums.crc32c(ByteBuffer.wrap(PAYLOAD.toByteArray()));
        for (long index = previous.getIndex() + 1; index <= previous.getIndex() + entries; index++) {
            var envelope = new EntryEnvelope(term, index - pending.getIndex(), true, PAYLOAD.size(), crc, new byte[0]);
            request.addEntriesBuilder()
                    .setTerm(term)
                    .setIndex(index)
                    .getStateMachineLogEntryBuilder()
                    .setClientId(ClientId.randomId().toByteString())
                    .setLogData(ByteString.copyFrom(envelope.encode()))
                    .getStateMachineEntryBuilder()
                    .setStateMachineData(PAYLOAD);
        }
        return request.build();
    }

    private RaftRpcRequestProto from(int sender) {
        var header = RaftRpcRequestProto.newBuilder()
                .setRequestorId(ByteString.copyFromUtf8(RaftVoter.peerId(sender, 1)))
                .setReplyId(replica.getId().toByteString());
        header.getRaftGroupIdBuilder().setId(replica.getMemberId().getGroupId().toByteString());
        return header.build();
    }

    private CompletableFuture<ByteString> call(RaftCall kind, Message request) {
        return calls.call(follower.id, "127.0.0.1", follower.host.port(), kind.number, request.toByteArray())
                .thenApply(ByteString::copyFrom);
    }
}
