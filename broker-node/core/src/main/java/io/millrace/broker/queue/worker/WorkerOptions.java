package io.millrace.broker.queue.worker;

import com.google.common.base.Ascii;
import io.millrace.v1.QueueClient;

/**
 * How a worker takes messages on one stream.
 *
 * @param isPolling the worker only asks for single messages, and does not count as a consumer
 * @param isBound pings extend the worker's leases, and the end of its stream ends them
 * @param isListener the stream serves a client of a protocol listener. Its calls wait until this broker has loaded the
 *     queue, and it ends when the broker unloads the queue
 * @param priority the worker gets messages only while no worker with a higher one can take them
 * @param isExclusive the worker must be the only consumer
 * @param client describes the worker to operators
 */
public record WorkerOptions(
        boolean isPolling, boolean isBound, boolean isListener, int priority, boolean isExclusive, QueueClient client) {
    private static final int MAX_TEXT_LENGTH = 255;

    public static final WorkerOptions DEFAULT = new WorkerOptions(false, false, false, 0, false);

    /** For a listener's session that pulls single messages, or only settles. */
    public static final WorkerOptions POLLING_LISTENER = new WorkerOptions(true, false, true, 0, false);

    /** Creates the options of a worker without a client. */
    public WorkerOptions(boolean isPolling, boolean isBound, boolean isListener, int priority, boolean isExclusive) {
        this(isPolling, isBound, isListener, priority, isExclusive, QueueClient.getDefaultInstance());
    }

    /** Returns the same options for a client. Long texts are truncated. */
    public WorkerOptions withClient(String protocol, String connectionId, String tag, int prefetch) {
        QueueClient described = QueueClient.newBuilder()
                .setProtocol(bounded(protocol))
                .setConnectionId(bounded(connectionId))
                .setTag(bounded(tag))
                .setPrefetch(Math.max(0, prefetch))
                .build();
        return new WorkerOptions(isPolling, isBound, isListener, priority, isExclusive, described);
    }

    public WorkerOptions withClient(QueueClient other) {
        return withClient(other.getProtocol(), other.getConnectionId(), other.getTag(), other.getPrefetch());
    }

    private static String bounded(String text) {
        return Ascii.truncate(text, MAX_TEXT_LENGTH, "...");
    }

    /** Returns the options of a listener's consumer. */
    public static WorkerOptions consumer(int priority, boolean isExclusive) {
        return new WorkerOptions(false, false, true, priority, isExclusive);
    }
}
