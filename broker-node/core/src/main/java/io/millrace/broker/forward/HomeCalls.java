package io.millrace.broker.forward;

import com.google.protobuf.MessageLite;
import io.grpc.CallOptions;
import io.grpc.MethodDescriptor;
import io.grpc.Status;
import io.grpc.StatusRuntimeException;
import io.grpc.stub.ClientCalls;
import io.millrace.error.FaultCodec;
import io.millrace.error.FaultException;
import io.millrace.v1.GroupServiceGrpc;
import io.millrace.v1.JoinRequest;
import io.millrace.v1.JoinResponse;
import io.millrace.v1.QueueServiceGrpc;
import io.millrace.v1.WorkRequest;
import io.millrace.v1.WorkResponse;
import java.util.SortedSet;
import java.util.concurrent.TimeUnit;
import java.util.function.Function;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * Executes calls that one broker answers as a whole: the leader of a shard, such as a group's home shard. Thread safe.
 */
public record HomeCalls(Leaders leaders, Outcomes outcomes, Traffic traffic, LongSupplier nanos) {
    /**
     * Executes a call at the leader of the group's home shard. This broker answers if it is the leader, or if no leader
     * is known. Blocks for up to the deadline.
     */
    public <Q, A> A call(
            String group, MethodDescriptor<Q, A> method, Q request, long deadlineNanos, Function<Q, A> here) {
        return call(leaders.ofGroup(Origin.currentNamespace().qualify(group)), method, request, deadlineNanos, here);
    }

    /** Executes a call at the leader of a shard, in the same way. */
    public <Q, A> A callShard(
            int shard, MethodDescriptor<Q, A> method, Q request, long deadlineNanos, Function<Q, A> here) {
        return call(leaders.ofShard(shard), method, request, deadlineNanos, here);
    }

    private <Q, A> A call(
            int leader, MethodDescriptor<Q, A> method, Q request, long deadlineNanos, Function<Q, A> here) {
        return leader == Leaders.HERE ? here.apply(request) : ask(leader, method, request, deadlineNanos);
    }

    /** Returns the other brokers that coordinate groups. */
    public SortedSet<Integer> others() {
        return leaders.others();
    }

    /**
     * Calls a broker and blocks for its answer. @throws FaultException the broker's fault, or that it did not answer
     */
    public <Q, A> A ask(int broker, MethodDescriptor<Q, A> method, Q request, long deadlineNanos) {
        SendTracker departure = new SendTracker();
        CallOptions options = departure
                .watched(Origin.with(Origin.current(), CallOptions.DEFAULT))
                .withDeadlineAfter(deadlineNanos - nanos.getAsLong(), TimeUnit.NANOSECONDS);
        traffic.passedOn((MessageLite) request);
        try {
            A answer = ClientCalls.blockingUnaryCall(leaders.call(broker, Leaders.Use.WRITE, method, options), request);
            traffic.passedBack((MessageLite) answer);
            return answer;
        } catch (StatusRuntimeException e) {
            traffic.failed();
            Status status = e.getStatus();
            throw new FaultException(
                    FaultCodec.decode(outcomes.failed(broker, status, e.getTrailers(), departure.isPossible())), e);
        }
    }

    /** Opens the stream of a group's member to its coordinator. @return null: this broker has to answer */
    public @Nullable StreamRelay<JoinRequest, JoinResponse> join(String group, StreamRelay.Back<JoinResponse> back) {
        int leader = leaders.ofGroup(Origin.currentNamespace().qualify(group));
        return leader == Leaders.HERE ? null : relay(leader, GroupServiceGrpc.getJoinMethod(), back);
    }

    /** Opens the stream of a worker to another broker. @throws FaultException SHARD_UNAVAILABLE */
    public StreamRelay<WorkRequest, WorkResponse> work(int broker, StreamRelay.Back<WorkResponse> back) {
        return relay(broker, QueueServiceGrpc.getWorkMethod(), back);
    }

    private <Q, A> StreamRelay<Q, A> relay(int broker, MethodDescriptor<Q, A> method, StreamRelay.Back<A> back) {
        CallOptions options = Origin.with(Origin.current(), CallOptions.DEFAULT);
        return StreamRelay.begin(broker, leaders.stream(broker, method, options), outcomes, back);
    }
}
