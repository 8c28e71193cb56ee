package io.millrace.kafka.wire;

import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Grant;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.fetch.ResponseBuffers;
import io.millrace.kafka.api.Api;
import io.millrace.kafka.api.call.Call;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Objects;
import java.util.Queue;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;
import java.util.function.Consumer;
import org.apache.kafka.common.protocol.ApiMessage;
import org.jspecify.annotations.Nullable;

/**
 * One request, from its frame to the bytes of its response, with the memory of both. A request with few elements is
 * parsed and handled on the event loop, and a larger one by a worker. One step runs at a time.
 */
final class Exchange {
    /** The largest parsed form that the event loop handles: about 500 elements. */
    private static final long LOOP_BYTES = 128 << 10;

    /** JoinGroup and SyncGroup wait for other members. The coordinator copies and accounts for what it keeps. */
    private static final Set<Integer> COPIED = Set.of(11, 14);

    /**
     * The APIs that answer a small request with a response of any size, and that can be repeated: Metadata,
     * OffsetFetch, DescribeGroups, ListGroups, ConsumerGroupDescribe, ListPartitionReassignments, ShareGroupDescribe, DescribeShareGroupOffsets,
     * DescribeAcls, DescribeConfigs, DescribeLogDirs, DescribeClientQuotas, DescribeUserScramCredentials,
     * ElectLeaders, ListConfigResources and DescribeTopicPartitions. A response without memory is discarded, and built again once it has some.
     */
    private static final Set<Integer> REPEATABLE = Set.of(3, 9, 15, 16, 29, 32, 35, 43, 46, 48, 50, 69, 74, 75, 77, 90);

    private final Context context;
    private final Api api;
    private final short version;
    private final int correlationId;
    private final Grant frameGrant;

    /** The memory of the parsed request and of the response. */
    private final Queue<Grant> held = new ConcurrentLinkedQueue<>();

    private final ResponseBuffers buffers = new ResponseBuffers();
    private final CompletableFuture<Void> started = new CompletableFuture<>();
    private final CompletableFuture<List<ByteBuffer>> response = new CompletableFuture<>();
    private volatile @Nullable ByteBuffer body;
    private volatile long parsedBytes = LOOP_BYTES;

    /**
     * What all requests of a connection share.
     *
     * @param calls describes a request to its handler
     * @param disconnect closes the connection, from any thread
     */
    record Context(Admission admission, Executor loop, Executor workers, Calls calls, Consumer<String> disconnect) {}

    @FunctionalInterface
    interface Calls {
        Call of(short version, String clientId, Queue<Grant> held, ResponseBuffers buffers);
    }

    @FunctionalInterface
    private interface Step {
        void run() throws BadFrameException;
    }

    Exchange(Context context, Api api, short version, Frame frame) {
        this.context = context;
        this.api = api;
        this.version = version;
        this.correlationId = frame.correlationId();
        this.frameGrant = frame.grant();
        this.body = frame.body();
    }

    Api api() {
        return api;
    }

    /**
     * Completes when the handler was called, and its batches are validated. The next Produce request may then start,
     * and keeps its order.
     */
    CompletableFuture<Void> started() {
        return started;
    }

    /** Completes with the frame of the response; empty if the request has none. */
    CompletableFuture<List<ByteBuffer>> response() {
        return response;
    }

    /** Returns a measure of the work that the event loop has done for the request. */
    long parsedBytes() {
        return parsedBytes;
    }

    /** Parses the request and calls its handler. To be called on the event loop. */
    void start() {
        if (api.key() != Api.PRODUCE) {
            // The client chooses how long a request waits, such as a fetch for records.
            frameGrant.awaitClient(context.disconnect());
        }
        run(() -> {
            RequestParser.Parsed parsed = parse(LOOP_BYTES);
            if (parsed == null) {
                submit(context.workers(), () -> admit(parseAll(), context.workers()));
            } else {
                parsedBytes = parsed.bytes();
                admit(parsed, context.loop());
            }
        });
    }

    /** Answers without reading the request. */
    void answer(CompletableFuture<? extends ApiMessage> answer) {
        started.complete(null);
        serialize(answer, null);
    }

    private RequestParser.@Nullable Parsed parse(long maxBytes) throws BadFrameException {
        return RequestParser.parse(api, version, Objects.requireNonNull(body), maxBytes);
    }

    private RequestParser.Parsed parseAll() throws BadFrameException {
        return Objects.requireNonNull(parse(Long.MAX_VALUE));
    }

    private void admit(RequestParser.Parsed parsed, Executor executor) {
        Call call = call(parsed);
        if (parsed.bytes() > Admission.SMALL_BYTES) {
            Grant grant = context.admission().tryAdmit(call.caller(), Lane.PARSED, parsed.bytes());
            if (grant == null) {
                // The parsed form is not kept during the wait. That of a small frame holds up no other small one.
                if (Objects.requireNonNull(body).remaining() <= Admission.SMALL_BYTES) {
                    frameGrant.close();
                }
                await(call, Lane.PARSED, parsed.bytes(), executor);
                return;
            }
            hold(grant);
        }
        handle(parsed, null);
    }

    /** Waits for memory, and then parses and handles the request. */
    private void await(Call call, Lane lane, long bytes, Executor executor) {
        var _ = context.admission().admit(call.caller(), lane, bytes, Runnable::run, grant -> {
            hold(grant);
            submit(executor, () -> handle(parseAll(), lane == Lane.READ ? grant : null));
        });
    }

    private void hold(Grant grant) {
        held.add(grant);
        if (api.key() != Api.PRODUCE) {
            grant.awaitClient(context.disconnect());
        }
    }

    private Call call(RequestParser.Parsed parsed) {
        return context.calls().of(version, parsed.clientId(), held, buffers);
    }

    /** @param forResponse the memory that a repeated request has for its response */
    private void handle(RequestParser.Parsed parsed, @Nullable Grant forResponse) {
        Call call = call(parsed);
        boolean mayRepeat = forResponse == null && REPEATABLE.contains((int) api.key());
        if (!mayRepeat) {
            body = null;
        }
        List<Grant> ofRequest = List.copyOf(held);
        CompletableFuture<? extends @Nullable ApiMessage> answer = api.handler().answer(parsed.request(), call);
        if (COPIED.contains((int) api.key())) {
            frameGrant.close();
            ofRequest.forEach(Grant::close);
        }
        call.appendOrder().whenIdle(() -> started.complete(null));
        serialize(answer, mayRepeat ? call : null);
    }

    /** @param repeatable the call, if it may be repeated */
    private void serialize(CompletableFuture<? extends @Nullable ApiMessage> answer, @Nullable Call repeatable) {
        var _ = answer.whenComplete((message, failure) -> {
            if (failure != null) {
                response.completeExceptionally(failure);
            } else if (message == null) {
                response.complete(List.of());
            } else if (repeatable != null) {
                run(() -> write(message, repeatable));
            } else {
                // The thread that completes the answer may be a shard's writer, which has other things to do.
                submit(parsedBytes < LOOP_BYTES ? context.loop() : context.workers(), () -> write(message, null));
            }
        });
    }

    private void write(ApiMessage message, @Nullable Call repeatable) {
        ResponseWriter.Sized sized =
                ResponseWriter.size(correlationId, api.responseHeaderVersion(version), message, version);
        if (repeatable != null && sized.bytes() > Admission.SMALL_BYTES) {
            Grant grant = context.admission().tryAdmit(repeatable.caller(), Lane.READ, sized.bytes());
            if (grant == null) {
                await(repeatable, Lane.READ, sized.bytes(), context.workers());
                return;
            }
            held.add(grant);
        }
        body = null;
        frameGrant.close();
        response.complete(sized.write());
    }

    private void submit(Executor executor, Step step) {
        try {
            executor.execute(() -> run(step));
        } catch (RejectedExecutionException e) {
            response.completeExceptionally(new BadFrameException("the broker is shutting down or overloaded"));
        }
    }

    private void run(Step step) {
        try {
            step.run();
        } catch (BadFrameException | RuntimeException e) {
            response.completeExceptionally(e);
        }
    }

    /** Declares that the memory of the response now waits for the client. */
    void awaitClient() {
        held.forEach(grant -> grant.awaitClient(context.disconnect()));
    }

    /** Releases the memory once the request has ended, since its handler still uses it. */
    void abandon() {
        var _ = response.whenComplete((frame, failure) -> release());
    }

    void release() {
        buffers.close();
        frameGrant.close();
        held.forEach(Grant::close);
    }
}
