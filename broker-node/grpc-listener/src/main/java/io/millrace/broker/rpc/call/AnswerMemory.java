package io.millrace.broker.rpc.call;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import com.google.protobuf.MessageLite;
import io.grpc.Context;
import io.grpc.Contexts;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor.MethodType;
import io.grpc.ServerCall;
import io.grpc.ServerCallHandler;
import io.grpc.Status;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.buffer.ConnectionBuffers;
import io.millrace.broker.forward.Reading;
import io.millrace.error.Effect;
import io.millrace.error.ErrorCode;
import io.millrace.error.Fault;
import io.millrace.v1.QueueServiceGrpc;
import io.millrace.v1.WorkResponse;
import java.util.Objects;
import org.jspecify.annotations.Nullable;

/**
 * Charges the responses of one call to its connection, until the network has taken them. A response exists before its
 * size is known, so it cannot wait for a grant: if there is no memory, the call fails with OVERLOADED. Large responses
 * with records are not charged here, since their streams hold grants for them. Thread safe.
 *
 * @param <Q> request
 * @param <A> response
 */
public final class AnswerMemory<Q, A> extends RefusableCall<Q, A> {
    private static final Context.Key<AnswerMemory<?, ?>> KEY = Context.key("millrace-answer");

    /** A call is ready while it has fewer unsent bytes. They are not charged: the limit on calls bounds them. */
    private static final int READY_BYTES = 4 << 10;

    private final CallReset reset = CallReset.ofCurrentCall();
    private final ConnectionBuffers.Hold hold;
    private final long maxBytes;
    private final boolean isUnary;

    /** The bytes that were sent since the call was last ready. */
    @GuardedBy("this")
    private long unsentBytes;

    /** The call is ready while it has fewer unsent bytes than this, or than {@link #READY_BYTES}. */
    @GuardedBy("this")
    private int windowBytes;

    /** The widest window since the call was last ready. That much can be unsent, beside {@link #unsentBytes}. */
    @GuardedBy("this")
    private int chargedWindowBytes;

    /** The headers, which wait for the first response. */
    @GuardedBy("this")
    private @Nullable Metadata headers;

    /** @param maxBytes maximum size of the answer to a unary call */
    public AnswerMemory(ServerCall<Q, A> call, ConnectionBuffers.Account account, long maxBytes, Errors errors) {
        super(call, errors);
        this.hold = account.hold(() -> reset.reset("the client is not reading its responses"));
        this.maxBytes = maxBytes;
        this.isUnary = call.getMethodDescriptor().getType() == MethodType.UNARY;
    }

    /** Starts the call's handler. That of a call that has ended before its turn does not run. */
    public ServerCall.Listener<Q> start(Metadata requestHeaders, ServerCallHandler<Q, A> next) {
        // Deliveries to a worker keep gRPC's larger threshold, so that several small ones can be in transit.
        if (!QueueServiceGrpc.getWorkMethod().equals(getMethodDescriptor())) {
            setOnReadyThreshold(READY_BYTES);
        }
        return new Events(Contexts.interceptCall(Context.current().withValue(KEY, this), this, requestHeaders, next)) {
            @Override
            public void onHalfClose() {
                if (!isUnary || !reset.isOver()) {
                    super.onHalfClose();
                }
            }

            @Override
            public void onReady() {
                releaseSent();
                super.onReady();
            }
        };
    }

    /**
     * Reserves the memory of the answer to a unary call, before the handler on this thread builds it or changes anything.
     *
     * @param remedy what the client can do if the answer exceeds the limit by itself
     * @throws io.millrace.error.FaultException OVERLOADED, INVALID_REQUEST
     */
    public static void reserve(long bytes, String remedy) {
        AnswerMemory<?, ?> call = KEY.get();
        Fault fault = call == null || !call.isUnary ? null : call.charge(bytes, remedy);
        if (fault != null) {
            throw fault.asException();
        }
    }

    /** Returns that of the call whose handler runs on this thread. */
    public static AnswerMemory<?, ?> ofCurrentCall() {
        return Objects.requireNonNull(KEY.get(), "This method must be called from a gRPC call handler");
    }

    /**
     * Lets a stream stay ready until this much is unsent, or less if memory is not plentiful; 0: the usual few bytes. gRPC
     * documents its threshold only for the start of a call, but reads it anew each time. The caller checks the readiness
     * afterwards, since a wider window causes no event.
     */
    public synchronized void setWindow(int bytes) {
        int wanted =
                bytes <= chargedWindowBytes ? bytes : (int) Math.max(windowBytes, Math.min(bytes, hold.spareBytes()));
        if (wanted != windowBytes && (wanted <= chargedWindowBytes || hold.tryResizeSpare(wanted + unsentBytes))) {
            windowBytes = wanted;
            chargedWindowBytes = Math.max(chargedWindowBytes, wanted);
            setOnReadyThreshold(Math.max(READY_BYTES, wanted));
            releaseSent();
        }
    }

    /** Charges a large message that was sent with a grant, so that the grant can be released. False: there is no memory. */
    public synchronized boolean tryKeep(int bytes) {
        return kept(bytes, hold.tryResize(chargedWindowBytes + unsentBytes + bytes));
    }

    /** As {@link #tryKeep}, but only if memory is plentiful. */
    public synchronized boolean tryKeepSpare(int bytes) {
        return kept(bytes, hold.tryResizeSpare(chargedWindowBytes + unsentBytes + bytes));
    }

    @GuardedBy("this")
    private boolean kept(int bytes, boolean isCharged) {
        unsentBytes += isCharged ? bytes : 0;
        releaseSent();
        return isCharged;
    }

    /** Returns the serialized size of a response. */
    public static int sizeOf(Object message) {
        return message instanceof RecordsReply reply
                ? reply.serializedSize()
                : message instanceof MessageLite known ? known.getSerializedSize() : 0;
    }

    private synchronized @Nullable Fault charge(long bytes, String remedy) {
        if (isUnary && bytes > maxBytes) {
            return Fault.of(
                    ErrorCode.INVALID_REQUEST,
                    "",
                    "The response would be about " + (bytes >> 20) + " MiB, which exceeds the limit of "
                            + (maxBytes >> 20) + " MiB. " + remedy,
                    new Fault.LimitHit("limits.bytes-in-flight", maxBytes, bytes));
        }
        return hold.tryResize(chargedWindowBytes + (bytes < READY_BYTES ? 0 : bytes))
                ? null
                : Fault.of(
                        ErrorCode.OVERLOADED,
                        "",
                        "The broker's memory limit for responses has been reached, because other clients are reading slowly. Try again.");
    }

    @Override
    public synchronized void sendHeaders(Metadata first) {
        headers = first;
    }

    @Override
    public synchronized void sendMessage(A message) {
        int size = sizeOf(message);
        releaseSent();
        if (size <= Admission.SMALL_BYTES || !hasRecords(message)) {
            unsentBytes += size;
            Fault fault = charge(unsentBytes, "Request less data per call.");
            if (fault != null) {
                // The handler has run, so it may have changed something.
                refuse(new Fault(fault.code(), fault.message(), fault.resource(), Effect.UNKNOWN, fault.detail()));
                hold.tryResize(chargedWindowBytes + unsentBytes - size);
                return;
            }
        }
        if (headers != null && message instanceof FetchReply) {
            headers.put(Reading.RESPONSE_BYTES, Integer.toString(size));
        }
        sendWaitingHeaders();
        super.sendMessage(message);
    }

    private static boolean hasRecords(Object message) {
        return message instanceof RecordsReply || message instanceof WorkResponse;
    }

    @Override
    public synchronized void close(Status status, Metadata trailers) {
        sendWaitingHeaders();
        super.close(status, trailers);
    }

    @GuardedBy("this")
    private void sendWaitingHeaders() {
        if (headers != null) {
            super.sendHeaders(headers);
            headers = null;
        }
    }

    private synchronized void releaseSent() {
        if ((unsentBytes > 0 || chargedWindowBytes > 0) && isReady()) {
            unsentBytes = 0;
            chargedWindowBytes = windowBytes;
            hold.tryResize(windowBytes);
            hold.progress();
        }
    }

    @Override
    protected void ended() {
        hold.close();
    }
}
