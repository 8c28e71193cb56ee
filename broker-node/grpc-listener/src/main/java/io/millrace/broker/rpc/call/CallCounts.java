package io.millrace.broker.rpc.call;

import io.grpc.ForwardingServerCall.SimpleForwardingServerCall;
import io.grpc.ForwardingServerCallListener.SimpleForwardingServerCallListener;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.ServerInterceptor;
import io.grpc.Status;
import io.millrace.broker.ops.Metrics;
import io.millrace.error.ErrorCode;
import java.util.Map;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.LongAdder;

/**
 * Counts the requests and errors of each gRPC method. An interceptor sees only the methods that the server has, so clients
 * cannot add other series. Thread safe.
 */
public final class CallCounts implements ServerInterceptor, Errors.PartListener {
    private final Metrics metrics;
    private final Map<String, LongAdder> requests = new ConcurrentHashMap<>();
    private final Map<Failure, LongAdder> errors = new ConcurrentHashMap<>();

    private record Failure(String method, String code) {}

    public CallCounts(Metrics metrics) {
        this.metrics = metrics;
    }

    @Override
    public <Q, A> ServerCall.Listener<Q> interceptCall(
            ServerCall<Q, A> call, Metadata headers, ServerCallHandler<Q, A> next) {
        MethodDescriptor<Q, A> method = call.getMethodDescriptor();
        LongAdder count = requests.computeIfAbsent(method.getFullMethodName(), this::requestCounter);
        boolean isStream = !method.getType().clientSendsOneMessage();
        if (!isStream) {
            count.increment(); // A call that is refused does not get as far as its message.
        }
        CountedCall<Q, A> counted = new CountedCall<>(call);
        return new SimpleForwardingServerCallListener<>(next.startCall(counted, headers)) {
            @Override
            public void onMessage(Q message) {
                if (isStream) {
                    count.increment();
                }
                super.onMessage(message);
            }

            // Clients end streams by cancelling them, but they cancel a unary call because it takes too long.
            @Override
            public void onCancel() {
                if (method.getType() == MethodDescriptor.MethodType.UNARY && !counted.isClosed) {
                    counted.isClosed = true;
                    failed(method, ErrorCode.CANCELLED);
                }
                super.onCancel();
            }
        };
    }

    private final class CountedCall<Q, A> extends SimpleForwardingServerCall<Q, A> {
        private volatile boolean isClosed;

        CountedCall(ServerCall<Q, A> call) {
            super(call);
        }

        @Override
        public void close(Status status, Metadata trailers) {
            if (!isClosed && !status.isOk()) {
                count(getMethodDescriptor(), Errors.codeName(status, trailers));
            }
            isClosed = true;
            super.close(status, trailers);
        }
    }

    @Override
    public void failed(MethodDescriptor<?, ?> method, ErrorCode code) {
        count(method, code.name());
    }

    private void count(MethodDescriptor<?, ?> method, String code) {
        errors.computeIfAbsent(new Failure(method.getFullMethodName(), code), this::errorCounter)
                .increment();
    }

    private LongAdder requestCounter(String method) {
        LongAdder count = new LongAdder();
        metrics.counter(
                "millrace.grpc.requests",
                "gRPC requests, by method; each message of a client's stream is one",
                "method",
                method,
                count::sum);
        return count;
    }

    private LongAdder errorCounter(Failure failure) {
        LongAdder count = new LongAdder();
        metrics.counter(
                "millrace.grpc.errors",
                "Failed gRPC calls, and failed parts of requests such as batches and records, by method and error code",
                Map.of("method", failure.method(), "code", failure.code()),
                count::sum);
        return count;
    }
}
