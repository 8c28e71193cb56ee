package io.millrace.broker.queue.worker;

import io.millrace.broker.quota.Tenant;
import io.millrace.error.Fault;
import java.util.List;

/** Receives the deliveries and notifications for a worker. Called on the queues' thread: must not block. */
public interface WorkerListener {
    /** Returns where the memory for deliveries comes from: the same window on each call. */
    default DeliveryWindow window() {
        return DeliveryWindow.UNLIMITED;
    }

    /** Returns whose quota the deliveries count against. */
    default Tenant tenant() {
        return window().tenant();
    }

    /** Whether the worker takes messages of a partition. A change applies to the credit that follows it. */
    default boolean takes(int partition) {
        return true;
    }

    /** The leader has admitted the stream. Precedes all deliveries. */
    default void joined() {}

    /**
     * Takes messages for the worker. The line closes the {@link Delivery#memory} of each, once it is sent or dropped.
     *
     * @param asOfPing the last ping that was read before the leases began
     */
    void deliver(long asOfPing, List<Delivery> deliveries);

    /**
     * Reports the leases of a bound worker that a ping has extended.
     *
     * @param extended of one partition; not empty
     */
    default void renewed(long asOfPing, List<Settling> extended) {}

    /**
     * Answers a pull, after its deliveries.
     *
     * @param ready the number of messages that still wait
     */
    default void pulled(long ready) {}

    /** A message is ready for this worker. Called at most once after each {@link #pulled}. */
    default void available() {}

    /** No further delivery comes until there is new credit. */
    void drained();

    /** The leaders of the queue's partitions have changed. */
    void moved();

    /** Ends the stream with a fault: the queue was deleted, or cannot be delivered on this stream any more. */
    void end(Fault why);
}
