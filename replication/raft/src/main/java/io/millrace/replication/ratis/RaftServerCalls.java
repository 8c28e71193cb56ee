package io.millrace.replication.ratis;

import io.millrace.replication.RaftVoter;
import io.millrace.replication.call.CallTransport;
import io.millrace.replication.ratis.transport.RaftCall;
import io.millrace.replication.ratis.transport.RaftPort;
import io.millrace.replication.ratis.transport.SlowVotes;
import java.io.IOException;
import java.io.InterruptedIOException;
import java.net.InetSocketAddress;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.util.Collection;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.ratis.proto.RaftProtos.AppendEntriesReplyProto;
import org.apache.ratis.proto.RaftProtos.AppendEntriesRequestProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotReplyProto;
import org.apache.ratis.proto.RaftProtos.InstallSnapshotRequestProto;
import org.apache.ratis.proto.RaftProtos.RaftRpcRequestProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteReplyProto;
import org.apache.ratis.proto.RaftProtos.RequestVoteRequestProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionReplyProto;
import org.apache.ratis.proto.RaftProtos.StartLeaderElectionRequestProto;
import org.apache.ratis.protocol.RaftPeer;
import org.apache.ratis.protocol.RaftPeerId;
import org.apache.ratis.rpc.RpcType;
import org.apache.ratis.server.RaftServerRpc;
import org.jspecify.annotations.Nullable;

/**
 * The connections of the Raft server to other servers. Their requests arrive through a {@link RaftPort}. Thread safe.
 */
final class RaftServerCalls implements RaftServerRpc {
    /** Maximum wait for an answer. Ratis uses shorter timeouts where it matters. */
    private static final Duration ANSWER_TIMEOUT = Duration.ofSeconds(3);

    private final RpcType type;
    private final RatisConfig config;
    private final RaftPort port;
    private volatile @Nullable CallTransport calls;

    RaftServerCalls(RpcType type, RatisConfig config, RaftPort port) {
        this.type = type;
        this.config = config;
        this.port = port;
    }

    @Override
    public void start() throws IOException {
        // A standalone broker has no peers.
        if (!config.isAlone()) {
            calls = CallTransport.start(
                    "b" + config.brokerId(), config.host(), config.port(), config.threads(), config.wire(), port);
        }
    }

    @Override
    public void close() {
        CallTransport open = calls;
        if (open != null) {
            open.close();
        }
    }

    /** Returns the address. Ratis also calls this before the start, to get a name. */
    @Override
    public InetSocketAddress getInetSocketAddress() {
        CallTransport open = calls;
        return open == null ? InetSocketAddress.createUnresolved(config.host(), config.port()) : open.address();
    }

    @Override
    public RpcType getRpcType() {
        return type;
    }

    /** Does nothing, because the addresses in a Raft configuration may be outdated. Calls use {@link RaftAddresses}. */
    @Override
    public void addRaftPeers(Collection<RaftPeer> added) {}

    /** Does nothing, because connections are re-established automatically. */
    @Override
    public void handleException(RaftPeerId serverId, Exception e, boolean reconnect) {}

    /**
     * Sends entries to a follower. The future completes on the network's thread. Faults: IOException.
     *
     * @param connects whether the calling thread may wait for a new connection
     */
    CompletableFuture<AppendEntriesReplyProto> append(AppendEntriesRequestProto request, boolean connects) {
        return call(
                RaftCall.APPEND,
                request.getServerRequest(),
                request.toByteArray(),
                AppendEntriesReplyProto::parseFrom,
                connects);
    }

    @Override
    public AppendEntriesReplyProto appendEntries(AppendEntriesRequestProto request) throws IOException {
        return await(append(request, true));
    }

    @Override
    public RequestVoteReplyProto requestVote(RequestVoteRequestProto request) throws IOException {
        SlowVotes votes = port.slowVotes();
        return await(votes.request(request, this::vote), votes.timeout(request, ANSWER_TIMEOUT));
    }

    private CompletableFuture<RequestVoteReplyProto> vote(RequestVoteRequestProto request, boolean connects) {
        return call(
                RaftCall.VOTE,
                request.getServerRequest(),
                request.toByteArray(),
                RequestVoteReplyProto::parseFrom,
                connects);
    }

    @Override
    public StartLeaderElectionReplyProto startLeaderElection(StartLeaderElectionRequestProto request)
            throws IOException {
        return await(call(
                RaftCall.STAND,
                request.getServerRequest(),
                request.toByteArray(),
                StartLeaderElectionReplyProto::parseFrom,
                true));
    }

    @Override
    public InstallSnapshotReplyProto installSnapshot(InstallSnapshotRequestProto request) throws IOException {
        return await(call(
                RaftCall.SNAPSHOT,
                request.getServerRequest(),
                request.toByteArray(),
                InstallSnapshotReplyProto::parseFrom,
                true));
    }

    private interface Parser<A> {
        A parse(ByteBuffer answer) throws IOException;
    }

    private <A> CompletableFuture<A> call(
            RaftCall what, RaftRpcRequestProto header, byte[] request, Parser<A> parser, boolean connects) {
        RaftPeerId to = RaftPeerId.valueOf(header.getReplyId());
        int broker = RaftVoter.brokerId(to.toString());
        InetSocketAddress address = config.addresses().of(broker);
        CallTransport open = calls;
        if (address == null || open == null) {
            return CompletableFuture.failedFuture(new IOException("no known address for " + to));
        }
        return open.call(broker, address.getHostString(), address.getPort(), what.number, request, connects)
                .thenCompose(answer -> {
                    try {
                        return CompletableFuture.completedFuture(parser.parse(answer));
                    } catch (IOException e) {
                        return CompletableFuture.failedFuture(e);
                    }
                });
    }

    private static <A> A await(CompletableFuture<A> answer) throws IOException {
        return await(answer, ANSWER_TIMEOUT);
    }

    private static <A> A await(CompletableFuture<A> answer, Duration timeout) throws IOException {
        try {
            return answer.get(timeout.toNanos(), TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted while waiting for a response from another broker");
        } catch (ExecutionException e) {
            throw new IOException(e.getMessage(), e);
        } catch (TimeoutException e) {
            throw new IOException("timed out waiting for a response", e);
        }
    }
}
