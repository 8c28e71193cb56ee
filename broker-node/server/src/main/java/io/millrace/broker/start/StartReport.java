package io.millrace.broker.start;

import io.millrace.broker.cluster.Address;
import java.io.IOException;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Duration;
import java.util.List;
import java.util.function.Consumer;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Decides when a start is complete for the service manager: when the broker serves and has caught up, so that the next
 * one may be restarted. It is also complete if the broker waits while another is not running, because the operator may
 * start that one only afterwards. A broker that runs but rejects this one does not count. For the same reason it
 * is complete if the broker waits for {@code cluster init}.
 *
 * <p>Thread safe, but only one thread at a time calls {@link #report}.
 */
public final class StartReport {
    /** The time that a broker gets to become ready before each search for stopped brokers. */
    static final Duration PATIENCE = Duration.ofSeconds(5);

    private static final int CONNECT_MILLIS = 2_000;

    private final Supplier<List<String>> progress;
    private final Predicate<Address> isRunning;
    private final LongSupplier nanos;
    private volatile Supplier<List<Address>> awaited = List::of;
    private volatile @Nullable Supplier<List<String>> unreadyReasons;
    private volatile boolean isOperatorAwaited;
    private long sinceNanos;
    private List<String> sent = List.of();

    /** @param progress describes what the broker does until it serves */
    StartReport(Supplier<List<String>> progress, Predicate<Address> isRunning, LongSupplier nanos) {
        this.progress = progress;
        this.isRunning = isRunning;
        this.nanos = nanos;
        this.sinceNanos = nanos.getAsLong();
    }

    /** Sets the brokers that the start waits for. There are none during a step that depends on this broker alone. */
    void waitsFor(Supplier<List<Address>> brokers) {
        awaited = brokers;
        isOperatorAwaited = false;
    }

    /** Records that the start waits for a command of the operator, which the progress names. */
    void waitsForOperator() {
        awaited = List::of;
        isOperatorAwaited = true;
    }

    /** Records that all steps of the start have succeeded. */
    public void started(Supplier<List<String>> reasons) {
        unreadyReasons = reasons;
    }

    /**
     * Sends the state as assignments of sd_notify(3), if it has changed.
     *
     * @return whether the broker is ready, so that nothing more is to be reported
     */
    boolean report(Consumer<List<String>> manager) {
        Supplier<List<String>> started = unreadyReasons;
        List<String> reasons = (started == null ? progress : started).get();
        boolean isReady = started != null && reasons.isEmpty();
        String status = "STATUS=" + (isReady ? "Started" : "Starting" + detail(reasons));
        List<String> state =
                isReady || sent.contains("READY=1") || isBlocked() ? List.of("READY=1", status) : List.of(status);
        if (!state.equals(sent)) {
            manager.accept(state);
            sent = state;
        }
        return isReady;
    }

    private String detail(List<String> reasons) {
        List<Address> brokers = awaited.get();
        if (!brokers.isEmpty()) {
            return ": waiting for the brokers " + brokers;
        }
        return reasons.isEmpty() ? "" : ": " + reasons.get(0).replace('\n', ' ');
    }

    /** Returns whether the start has waited for some time, and needs the operator or a broker that is stopped. */
    private boolean isBlocked() {
        List<Address> brokers = awaited.get();
        boolean needsOperator = isOperatorAwaited;
        if ((needsOperator || !brokers.isEmpty()) && nanos.getAsLong() - sinceNanos < PATIENCE.toNanos()) {
            return false;
        }
        sinceNanos = nanos.getAsLong();
        return needsOperator || !brokers.stream().allMatch(isRunning);
    }

    static boolean acceptsConnections(Address address) {
        try (Socket socket = new Socket()) {
            socket.connect(new InetSocketAddress(address.host(), address.port()), CONNECT_MILLIS);
            return true;
        } catch (IOException e) {
            return false;
        }
    }
}
