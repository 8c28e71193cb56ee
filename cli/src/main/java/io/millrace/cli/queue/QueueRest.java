package io.millrace.cli.queue;

import io.millrace.cli.command.CliException;
import io.millrace.cli.command.ExitCode;
import io.millrace.client.MillraceException;
import io.millrace.client.QueueReason;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.function.Supplier;

/**
 * Finds out whether a queue has messages left, for a worker that ends when the queue is empty.
 *
 * @param partitions queries why the queue delivers nothing
 * @param longestRetry the queue's maximum retry delay: a message that is due later was published with a delay
 */
public record QueueRest(Supplier<List<QueueReason>> partitions, Duration longestRetry) {
    private static final Set<String> IDLE = Set.of("all_done", "keys_parked", "not_due", "queue_paused");

    /**
     * Returns whether no message is left that a worker could receive soon. Also returns false if that is currently
     * unknown.
     *
     * @throws CliException if the queue is paused
     */
    public boolean isNothing() {
        List<QueueReason> reasons;
        try {
            reasons = partitions.get();
        } catch (MillraceException e) {
            if (e.isRetryable()) {
                return false;
            }
            throw e;
        }
        return reasons.stream().allMatch(this::isNothing);
    }

    /**
     * Returns why no message is available at the moment, as a sentence. Returns an empty string if one is available, or
     * if that is unknown.
     */
    public String pause() {
        try {
            List<QueueReason> reasons = partitions.get();
            return reasons.isEmpty() || !reasons.stream().allMatch(each -> IDLE.contains(each.kind()))
                    ? ""
                    : reasons.get(0).message();
        } catch (MillraceException e) {
            return "";
        }
    }

    private boolean isNothing(QueueReason partition) {
        return switch (partition.kind()) {
            case "all_done", "keys_parked" -> true;
            case "not_due" -> partition.dueInMillis() > longestRetry.toMillis();
            case "queue_paused" ->
                throw new CliException(
                        ExitCode.UNAVAILABLE,
                        "the queue has messages but is paused; resume it with 'millrace queue resume'");
            default -> false;
        };
    }
}
