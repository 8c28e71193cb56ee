package io.millrace.broker.rpc.queue;

import com.google.errorprone.annotations.concurrent.GuardedBy;
import io.grpc.stub.ServerCallStreamObserver;
import io.millrace.broker.access.Caller;
import io.millrace.broker.admission.Admission;
import io.millrace.broker.admission.Lane;
import io.millrace.broker.net.ConnectedClient;
import io.millrace.broker.queue.worker.Reservation;
import io.millrace.broker.queue.worker.SendWindow;
import io.millrace.broker.rpc.call.CallReset;
import io.millrace.broker.rpc.call.Callers;
import io.millrace.broker.rpc.call.ClientStream;
import io.millrace.broker.rpc.call.Errors;
import io.millrace.broker.rpc.call.Gate;
import io.millrace.v1.QueueClient;
import io.millrace.v1.WorkRequest;
import io.millrace.v1.WorkResponse;
import java.util.ArrayList;
import java.util.List;

/** A worker's stream, which holds the memory of its deliveries until the network has taken them. */
abstract class DeliveryStream extends ClientStream<WorkRequest, WorkResponse> {
    protected final Caller caller = Callers.current();
    private final CallReset reset = CallReset.ofCurrentCall();
    private final Admission admission;

    @GuardedBy("lock")
    private final List<SendWindow> windows = new ArrayList<>();

    @GuardedBy("lock")
    private final List<Reservation> unsent = new ArrayList<>();

    DeliveryStream(Admission admission, Errors errors, Gate gate, ServerCallStreamObserver<WorkResponse> responses) {
        super(errors, gate, responses);
        this.admission = admission;
    }

    @Override
    public void begin() {
        responses.setOnCloseHandler(this::closed);
        super.begin();
    }

    /** Returns a new window, which ends with the call. If the worker reads too slowly, the call is reset. */
    protected final SendWindow newWindow(Lane lane) {
        SendWindow window = new SendWindow(admission, lane, caller, reset::reset);
        synchronized (lock) {
            windows.add(window);
        }
        return window;
    }

    /** Takes the memory of deliveries that were just passed to {@link #send}. */
    protected final void sent(List<Reservation> memory) {
        synchronized (lock) {
            unsent.addAll(memory);
        }
        releaseSent();
    }

    @Override
    protected void taken() {
        releaseSent();
    }

    private void releaseSent() {
        List<Reservation> sent;
        synchronized (lock) {
            if (!isReading()) {
                return;
            }
            sent = List.copyOf(unsent);
            unsent.clear();
        }
        sent.forEach(Reservation::close);
    }

    @Override
    protected final void closed() {
        super.closed();
        List<SendWindow> all;
        synchronized (lock) {
            all = List.copyOf(windows);
        }
        all.forEach(SendWindow::close);
    }

    /** Describes the worker of this stream. Called in the context of the call. */
    protected static QueueClient client(WorkRequest.Hello hello) {
        ConnectedClient connection = Callers.connection();
        if (connection == null) {
            return hello.getRelayedFor();
        }
        return QueueClient.newBuilder()
                .setProtocol("grpc")
                .setConnectionId(connection.id().toString())
                .setTag(hello.getClientId())
                .setPrefetch(hello.getPrefetch())
                .build();
    }
}
