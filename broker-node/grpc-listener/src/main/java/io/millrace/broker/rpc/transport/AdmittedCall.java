package io.millrace.broker.rpc.transport;

import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.buffer.ConnectionBuffers;
import io.millrace.broker.quota.Tenant;
import io.millrace.broker.quota.Throttle;
import io.millrace.broker.rpc.call.CallReset;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.RefusableCall;
import io.millrace.error.Effect;
import io.millrace.error.Fault;
import io.millrace.error.FaultException;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import org.jspecify.annotations.Nullable;

/**
 * Passes the admitted requests of an {@link InboundStream} to a service. gRPC delivers an empty message in place of
 * each, so its order of events and its threads apply. This class parses the real request on that thread.
 *
 * @param <Q> request
 * @param <A> response
 */
final class AdmittedCall<Q, A> extends RefusableCall<Q, A> {
    private final InboundStream stream;
    private final Caller caller;
    private final boolean mayForward;
    private final RequestRules rules;
    private final CallReset reset = CallReset.ofCurrentCall();
    private final RequestMemory memory;
    private final Throttle throttle;

    /** At most as many as the service has requested. */
    private final Queue<AdmittedRequest> admitted = new ConcurrentLinkedQueue<>();

    /** Whether the service has got a request, or is about to. */
    private volatile boolean hasRequest;

    private volatile boolean isEnded;

    /** The memory of a single request whose handler has returned without an answer. */
    private ConnectionBuffers.@Nullable Hold kept;

    AdmittedCall(
            ServerCall<Q, A> call,
            InboundStream stream,
            Caller caller,
            boolean mayForward,
            RequestRules rules,
            Errors errors) {
        super(call, errors);
        this.stream = stream;
        this.caller = caller;
        this.mayForward = mayForward;
        this.rules = rules;
        Tenant tenant = rules.writesRecords() || rules.browsesRecords() ? Callers.tenant() : Tenant.EXEMPT;
        this.throttle = rules.browsesRecords() ? tenant.newReadThrottle() : tenant.newWriteThrottle();
        this.memory = new RequestMemory(
                stream.buffers(), () -> reset("the request held memory for too long while it was queued"));
    }

    ServerCall.Listener<Q> start(Metadata headers, ServerCallHandler<Q, A> next) {
        stream.attach(this);
        Context context = Context.current().withValue(RequestMemory.KEY, memory);
        return new Requests(Contexts.interceptCall(context, this, headers, next));
    }

    Caller caller() {
        return caller;
    }

    /** Returns the lane of the complete requests. */
    Lane lane() {
        return mayForward ? Lane.FORWARD : Lane.APPEND;
    }

    /** Returns the lane of the incomplete requests. */
    Lane receiveLane() {
        return mayForward ? Lane.FORWARD_RECEIVE : Lane.RECEIVE;
    }

    RequestRules rules() {
        return rules;
    }

    /** Returns the throttle for which each request waits before it is received. */
    Throttle throttle() {
        return throttle;
    }

    @Override
    public synchronized void sendMessage(A message) {
        if (rules.browsesRecords() && message instanceof MessageLite response) {
            throttle.charge(response.getSerializedSize());
        }
        super.sendMessage(message);
    }

    @Override
    public void request(int count) {
        super.request(count);
        stream.request(count);
    }

    /** Queues a request for the next empty message. Called on the connection's thread. */
    void add(AdmittedRequest request) {
        hasRequest = true;
        admitted.add(request);
        if (isEnded) {
            discardAdmitted();
        }
    }

    /** Ends the call because of a request that the service has not seen. */
    void refuseRequest(Fault fault) {
        if (fault.detail() instanceof Fault.LimitHit limit && limit.name().equals(RequestRules.SIZE_LIMIT)) {
            refuse(Status.RESOURCE_EXHAUSTED, forCall(fault)); // as gRPC itself does
        } else {
            refuse(forCall(fault));
        }
    }

    /** A client applies the error of a call to all unanswered requests, and the earlier ones may have been written. */
    private Fault forCall(Fault fault) {
        return hasRequest
                ? new Fault(fault.code(), fault.message(), fault.resource(), Effect.UNKNOWN, fault.detail())
                : fault;
    }

    void reset(String why) {
        reset.reset(why);
    }

    @Override
    protected void ended() {
        isEnded = true;
        discardAdmitted();
        memory.release();
        if (kept != null) {
            kept.close();
        }
    }

    private void discardAdmitted() {
        for (AdmittedRequest request = admitted.poll(); request != null; request = admitted.poll()) {
            request.grant().close();
        }
    }

    private final class Requests extends Events {
        private Requests(ServerCall.Listener<Q> service) {
            super(service);
        }

        @Override
        public void onMessage(Q empty) {
            AdmittedRequest request = admitted.remove();
            memory.set(request.grant());
            Q parsed = isClosed() ? null : parse(request);
            if (parsed != null) {
                super.onMessage(parsed);
            }
            if (parsed == null || !rules.isSingle()) {
                memory.release();
            }
        }

        @SuppressWarnings("unchecked") // the rules belong to the method with this request type
        private @Nullable Q parse(AdmittedRequest request) {
            try {
                return (Q) rules.parse(request.bytes());
            } catch (FaultException e) {
                refuse(rules.isSingle() ? e.fault() : forCall(e.fault()));
                return null;
            }
        }

        /** The handler of a single request runs in here. */
        @Override
        public void onHalfClose() {
            super.onHalfClose();
            try {
                if (!isClosed() && memory.bytes() > Transport.CALL_BYTES) {
                    kept = memory.keep(memory.bytes());
                }
            } catch (FaultException e) {
                refuse(forCall(e.fault()));
            } finally {
                memory.release();
            }
        }
    }
}
